package io.sierra.server.cli.store;

/** Quotes an argument of a command that a message suggests. */
final class ShellWord {
    private ShellWord() {}

    static String of(Object argument) {
        String text = argument.toString();
        return text.matches("[\\w./:@+-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
