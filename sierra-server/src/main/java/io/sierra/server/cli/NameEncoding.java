package io.sierra.server.cli;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of names in arguments, variables and paths, which the JVM takes from the locale. The
 * scripts choose a locale with UTF-8. Users who start java directly have to choose one themselves,
 * or streams and files whose names are not ASCII would seem not to exist.
 *
 * @param name as the system property {@code sun.jnu.encoding}
 */
record NameEncoding(String name) {
    /** Character that the JVM puts in the place of bytes without a meaning in the encoding. */
    private static final char UNREADABLE = '\uFFFD';

    static NameEncoding ofThisProcess() {
        return new NameEncoding(System.getProperty("sun.jnu.encoding", "UTF-8"));
    }

    /** Describes a name given to the process that it cannot read; null if it can read all. */
    @Nullable String problem(
            String[] arguments, Map<String, String> environment, String workingDirectory) {
        if (name.equalsIgnoreCase("UTF-8")) {
            return null; // a stream may really have this name
        }
        for (int i = 0; i < arguments.length; i++) {
            if (isUnreadable(arguments[i])) {
                return problemOf("argument " + (i + 1));
            }
        }
        for (Map.Entry<String, String> variable : environment.entrySet()) {
            if (isOurs(variable.getKey()) && isUnreadable(variable.getValue())) {
                return problemOf("variable " + variable.getKey());
            }
        }
        return isUnreadable(workingDirectory) ? problemOf("the working directory") : null;
    }

    private static boolean isUnreadable(String text) {
        return text.indexOf(UNREADABLE) >= 0;
    }

    private static boolean isOurs(String variable) {
        return variable.equals("HOME")
                || variable.startsWith("XDG_")
                || variable.startsWith("SIERRA_");
    }

    private String problemOf(String what) {
        return "cannot decode %s, because this locale uses the encoding %s: set LC_ALL=C.UTF-8"
                .formatted(what, name);
    }
}
