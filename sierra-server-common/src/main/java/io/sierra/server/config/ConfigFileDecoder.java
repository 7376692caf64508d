package io.sierra.server.config;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Decodes a configuration file, allowing for the encodings that common editors produce. */
final class ConfigFileDecoder {
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private ConfigFileDecoder() {}

    /** Reads a UTF-8 file without its byte-order mark, or throws IllegalArgumentException. */
    static String of(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        if (isUtf16(bytes)) {
            throw new IllegalArgumentException(file + " is UTF-16: save it as UTF-8");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length);
        if (StandardCharsets.UTF_8.newDecoder().decode(in, out, /* endOfInput= */ true).isError()) {
            throw new IllegalArgumentException(
                    "%s is not UTF-8 in line %d: save it as UTF-8"
                            .formatted(file, lineAt(in.position(), bytes)));
        }
        String text = out.flip().toString();
        return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    }

    /** Detects UTF-16 by its byte-order mark, or by exactly one zero in the first two bytes. */
    private static boolean isUtf16(byte[] bytes) {
        if (bytes.length < 2) {
            return false;
        }
        int first = bytes[0] & 0xFF;
        int second = bytes[1] & 0xFF;
        return (first == 0xFE && second == 0xFF)
                || (first == 0xFF && second == 0xFE)
                || (first == 0) != (second == 0);
    }

    private static int lineAt(int offset, byte[] bytes) {
        int line = 1;
        for (int i = 0; i < offset; i++) {
            if (bytes[i] == '\n') {
                line++;
            }
        }
        return line;
    }
}
