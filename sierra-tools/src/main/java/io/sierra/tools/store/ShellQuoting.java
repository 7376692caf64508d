package io.sierra.tools.store;

/** Quotes an argument for the shell, so that users can paste the commands that messages suggest. */
final class ShellQuoting {
    private ShellQuoting() {}

    static String of(Object argument) {
        String text = argument.toString();
        return text.matches("[\\w./:@+-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
