package io.sierra.server.tls;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A file for TLS is not valid. The message names the setting, the file and the reason. */
public final class TlsFileException extends Exception {
    TlsFileException(String setting, Path file, String reason, @Nullable Throwable cause) {
        super("%s = %s: %s".formatted(setting, file, reason), cause);
    }
}
