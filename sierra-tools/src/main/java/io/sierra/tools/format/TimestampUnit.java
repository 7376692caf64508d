package io.sierra.tools.format;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.stream.Collectors;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The unit of the numeric timestamps in an import file. */
public enum TimestampUnit {
    SECONDS("s", 3),
    MILLISECONDS("ms", 0),
    MICROSECONDS("us", -3),
    NANOSECONDS("ns", -6);

    private final String symbol;
    private final int powerOfTen;

    /** The power of ten converts this unit to milliseconds. */
    TimestampUnit(String symbol, int powerOfTen) {
        this.symbol = symbol;
        this.powerOfTen = powerOfTen;
    }

    /** Converts to milliseconds, which may have a fraction. */
    BigDecimal toMillis(BigDecimal number) {
        return number.scaleByPowerOfTen(powerOfTen);
    }

    @Override
    public String toString() {
        return symbol;
    }

    public static final class Converter implements ITypeConverter<TimestampUnit> {
        @Override
        public TimestampUnit convert(String text) {
            return Arrays.stream(values())
                    .filter(unit -> unit.symbol.equalsIgnoreCase(text))
                    .findFirst()
                    .orElseThrow(() ->
                            new TypeConversionException(
                                    "'%s' must be one of %s"
                                            .formatted(
                                                    text,
                                                    Arrays.stream(values())
                                                            .map(unit -> unit.symbol)
                                                            .collect(Collectors.joining(", ")))));
        }
    }
}
