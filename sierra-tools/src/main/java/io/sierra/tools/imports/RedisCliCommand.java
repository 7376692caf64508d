package io.sierra.tools.imports;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** Formats a command for a message, so that users can paste it into {@code redis-cli}. */
final class RedisCliCommand {
    private RedisCliCommand() {}

    static String of(List<Object> words) {
        return words.stream().map(word -> quoted(word.toString())).collect(Collectors.joining(" "));
    }

    /** Formats commands for a message, one per line. */
    static String list(Collection<String> commands) {
        return commands.stream().map("%n  %s"::formatted).collect(Collectors.joining());
    }

    private static String quoted(String word) {
        if (word.matches("[\\w.:{}*~/@$+-]+")) {
            return word;
        }
        StringBuilder text = new StringBuilder("\"");
        for (byte next : word.getBytes(StandardCharsets.UTF_8)) {
            boolean isPlain = next >= ' ' && next <= '~' && next != '"' && next != '\\';
            text.append(isPlain ? Character.toString(next) : "\\x%02x".formatted(next));
        }
        return text.append('"').toString();
    }
}
