package io.sierra.client;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.sierra.client.internal.projection.ProcessorRunner;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Micrometer metrics for a running {@link Processor}. The application must provide the Micrometer
 * dependency. The lag metrics cover only the partitions assigned to this instance.
 */
public final class ProcessorMetrics implements MeterBinder {
    private static final List<String> NAMES =
            List.of(
                    "sierra.processor.lag.events",
                    "sierra.processor.lag",
                    "sierra.processor.retries",
                    "sierra.processor.parked",
                    "sierra.processor.expired",
                    "sierra.processor.running");

    private final ProcessorRunner processor;

    /**
     * Creates the metrics of a processor.
     *
     * @param processor the result of a {@link Processor}'s {@code intoSql} or {@code forEach}
     * @throws IllegalArgumentException if the subscription is not a processor
     */
    public ProcessorMetrics(Subscription processor) {
        if (!(processor instanceof SubscriptionHandle handle
                && handle.task instanceof ProcessorRunner running)) {
            throw new IllegalArgumentException(
                    "metrics are available only for processors, but the argument is another kind of"
                        + " subscription: pass the result of a Processor's intoSql() or forEach()");
        }
        this.processor = running;
    }

    /** Registers the meters, replacing any left by an earlier run of the same processor. */
    @Override
    public void bindTo(MeterRegistry registry) {
        Tags tags = Tags.of("processor", processor.name());
        for (String name : NAMES) {
            List.copyOf(registry.find(name).tags(tags).meters()).forEach(registry::remove);
        }
        Gauge.builder("sierra.processor.lag.events", processor, ProcessorRunner::lagEvents)
                .description("Events that are stored but not yet handled")
                .tags(tags)
                .register(registry);
        TimeGauge.builder(
                        "sierra.processor.lag",
                        processor,
                        TimeUnit.MILLISECONDS,
                        ProcessorRunner::lagMillis)
                .description("Age of the oldest event that is waiting to be handled")
                .tags(tags)
                .register(registry);
        FunctionCounter.builder("sierra.processor.retries", processor, ProcessorRunner::retries)
                .description("Retries of event handlers")
                .tags(tags)
                .register(registry);
        Gauge.builder("sierra.processor.parked", processor, ProcessorRunner::parked)
                .description("Parked events across all instances")
                .tags(tags)
                .register(registry);
        Gauge.builder("sierra.processor.expired", processor, ProcessorRunner::expired)
                .description("Gaps that were skipped since the start or the last rebuild")
                .tags(tags)
                .register(registry);
        Gauge.builder(
                        "sierra.processor.running",
                        processor,
                        running -> running.state().status() == Subscription.Status.RUNNING ? 1 : 0)
                .description(
                        "1 if the processor is handling or waiting for events, 0 if it is blocked"
                                + " or stopped")
                .tags(tags)
                .register(registry);
    }
}
