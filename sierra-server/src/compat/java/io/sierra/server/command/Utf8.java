package io.sierra.server.command;

import io.sierra.storage.read.StoredBytes;
import java.io.IOException;

/**
 * @deprecated Use {@link io.sierra.server.text.Utf8}.
 */
@Deprecated
public final class Utf8 {
    private Utf8() {}

    public static boolean isValid(byte[] bytes, int lengthBytes) {
        return io.sierra.server.text.Utf8.isValid(bytes, lengthBytes);
    }

    public static boolean isValid(StoredBytes bytes) throws IOException {
        return io.sierra.server.text.Utf8.isValid(bytes);
    }
}
