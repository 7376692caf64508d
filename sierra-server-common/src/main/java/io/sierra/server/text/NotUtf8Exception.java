package io.sierra.server.text;

import java.io.IOException;

/** A text file has an encoding other than UTF-8. The message names the file and the remedy. */
public final class NotUtf8Exception extends IOException {
    NotUtf8Exception(String file, long lineNumber) {
        super("%s is not UTF-8 in line %d: save it as UTF-8".formatted(file, lineNumber));
    }
}
