package io.sierra.year;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongBinaryOperator;

/** The values of some metrics. */
record Figures(Map<Metric, Long> values) {
    Figures {
        values = new EnumMap<>(values);
    }

    static Figures meanOf(List<Figures> samples) {
        Figures sum = samples.stream().reduce(Figures::plus).orElseThrow();
        Map<Metric, Long> means = new EnumMap<>(sum.values);
        means.replaceAll((_, value) -> value / samples.size());
        return new Figures(means);
    }

    long get(Metric metric) {
        return values.getOrDefault(metric, 0L);
    }

    Figures plus(Figures other) {
        return combine(other, Long::sum);
    }

    Figures minus(Figures other) {
        return combine(other, (own, others) -> own - others);
    }

    Figures min(Figures other) {
        return combine(other, Math::min);
    }

    private Figures combine(Figures other, LongBinaryOperator operator) {
        Map<Metric, Long> result = new EnumMap<>(values);
        result.replaceAll((metric, value) -> operator.applyAsLong(value, other.get(metric)));
        return new Figures(result);
    }
}
