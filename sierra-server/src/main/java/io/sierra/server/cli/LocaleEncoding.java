package io.sierra.server.cli;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of arguments, environment variables and paths, which the JVM takes from the locale.
 * The launcher scripts select a UTF-8 locale. Users who run java directly must do the same, or
 * streams and files with non-ASCII names would appear not to exist.
 *
 * @param name the value of the system property {@code sun.jnu.encoding}
 */
record LocaleEncoding(String name) {
    /** The JVM substitutes this character for bytes that it cannot decode. */
    private static final char REPLACEMENT_CHARACTER = '\uFFFD';

    static LocaleEncoding ofThisProcess() {
        return new LocaleEncoding(System.getProperty("sun.jnu.encoding", "UTF-8"));
    }

    /** Returns an error message if an argument, variable or path was not decodable, else null. */
    @Nullable String problem(
            String[] arguments, Map<String, String> environment, String workingDirectory) {
        if (name.equalsIgnoreCase("UTF-8")) {
            return null; // in UTF-8, a stream id may really contain U+FFFD
        }
        for (int i = 0; i < arguments.length; i++) {
            if (isUndecodable(arguments[i])) {
                return problemOf("argument " + (i + 1));
            }
        }
        for (Map.Entry<String, String> variable : environment.entrySet()) {
            if (isUsedByServer(variable.getKey()) && isUndecodable(variable.getValue())) {
                return problemOf("variable " + variable.getKey());
            }
        }
        return isUndecodable(workingDirectory) ? problemOf("the working directory") : null;
    }

    private static boolean isUndecodable(String text) {
        return text.indexOf(REPLACEMENT_CHARACTER) >= 0;
    }

    private static boolean isUsedByServer(String variable) {
        return variable.equals("HOME")
                || variable.startsWith("XDG_")
                || variable.startsWith("SIERRA_");
    }

    private String problemOf(String what) {
        return "cannot decode %s, because this locale uses the encoding %s: set LC_ALL=C.UTF-8"
                .formatted(what, name);
    }
}
