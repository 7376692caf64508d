package io.sierra.tools.store;

import io.sierra.server.config.ByteSize;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a positive byte size on the command line, in the configuration file's syntax. */
final class ByteSizeConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
        try {
            long bytes = ByteSize.parse(text);
            if (bytes > 0) {
                return bytes;
            }
        } catch (IllegalArgumentException _) {
            // Fall through to the error below.
        }
        throw new TypeConversionException(
                "'"
                        + text
                        + "' must be a positive size, in bytes or with a unit, such as \"64KB\" or"
                        + " \"50MB\"");
    }
}
