package io.sierra.server.text;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Decodes the text files that users write. Text is UTF-8, with or without a byte-order mark, and
 * has no zero byte. Without that last rule, most UTF-16 would pass as UTF-8.
 */
public final class TextFiles {
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private TextFiles() {}

    /** Returns the text of a file, without a byte-order mark. */
    public static String read(Path file) throws IOException {
        return decode(file.toString(), Files.readAllBytes(file));
    }

    /** Like {@link #read}, for contents in memory. An error calls the file {@code name}. */
    public static String decode(String name, byte[] contents) throws NotUtf8Exception {
        String text = decode(name, contents, /* isWholeFile= */ true);
        return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    }

    /** Checks the first bytes of a file, which may end within a character. */
    public static void checkEncoding(String name, byte[] start) throws NotUtf8Exception {
        var _ = decode(name, start, /* isWholeFile= */ false);
    }

    private static String decode(String name, byte[] bytes, boolean isWholeFile)
            throws NotUtf8Exception {
        CharBuffer decoded = CharBuffer.allocate(bytes.length);
        CoderResult result =
                StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(bytes), decoded, isWholeFile);
        String text = decoded.flip().toString();
        int zero = text.indexOf('\0');
        if (zero >= 0) {
            throw new NotUtf8Exception(name, lineAt(zero, text));
        }
        if (result.isError()) {
            throw new NotUtf8Exception(name, lineAt(text.length(), text));
        }
        return text;
    }

    private static long lineAt(int index, String text) {
        return 1 + text.chars().limit(index).filter(character -> character == '\n').count();
    }
}
