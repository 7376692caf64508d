package io.sierra.server.config;

import java.util.List;

/** Thrown for invalid settings. The message lists every error, not only the first. */
public final class SettingsException extends Exception {
    SettingsException(List<String> problems) {
        super(text(problems));
    }

    private static String text(List<String> problems) {
        String head =
                problems.size() == 1 ? "invalid setting:" : problems.size() + " invalid settings:";
        return head + "\n  " + String.join("\n  ", problems);
    }
}
