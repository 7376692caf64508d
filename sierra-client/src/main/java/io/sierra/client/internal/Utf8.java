package io.sierra.client.internal;

import java.nio.charset.StandardCharsets;

/** Converts strings to and from UTF-8. */
public final class Utf8 {
    private Utf8() {}

    public static String of(byte[] utf8) {
        return new String(utf8, StandardCharsets.UTF_8);
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
