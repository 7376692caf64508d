package io.sierra.tools.format;

import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Option;

/** The options of {@code sierradb import} that say what to do with values that it would reject. */
public final class ImportValueOptions {
    /** The fields without which an event keeps its contents. */
    enum IgnorableField {
        EVENT_ID(ImportField.EVENT_ID),
        PARTITION_KEY(ImportField.PARTITION_KEY),
        STREAM_VERSION(ImportField.STREAM_VERSION);

        private final ImportField field;

        IgnorableField(ImportField field) {
            this.field = field;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(
            names = "--ignore-field",
            paramLabel = "FIELD",
            split = ",",
            description =
                    "Import the file as if it lacked event_id, partition_key or stream_version, for"
                            + " example if its event ids are serial numbers.")
    private List<IgnorableField> ignored = List.of();

    @Option(
            names = "--literal",
            description =
                    "Store these values as written instead of rejecting them: a lone dash in CSV, a"
                        + " stream id like 1.23457E+17 or 1,234, and spaces around a stream id or"
                        + " name.")
    private boolean isLiteral;

    boolean ignores(ImportField field) {
        return ignored.stream().anyMatch(ignorable -> ignorable.field == field);
    }

    boolean isLiteral() {
        return isLiteral;
    }
}
