package io.sierra.server.commands.push;

import io.sierra.server.text.SpellingSuggester;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Suggests a correction for a misspelt {@code sierra:} channel name. */
public final class ChannelNameSuggester {
    private static final String STREAM = ChannelName.STREAM + "<stream id>";
    private static final String PARTITION = ChannelName.PARTITION + "<partition>";

    private static final List<String> KINDS = List.of("stream", "partition", "all");

    private ChannelNameSuggester() {}

    /**
     * Returns a hint such as {@code did you mean sierra:stream:<stream id>?} for {@code
     * sierra:strem:x}, or null for an unrelated name such as {@code sierra:news}.
     */
    public static @Nullable String suggest(String name) {
        if (!name.startsWith(ChannelName.PREFIX)) {
            return null;
        }
        String rest = name.substring(ChannelName.PREFIX.length()).toLowerCase(Locale.ROOT);
        String kind = rest.split("[:?]", 2)[0];
        return KINDS.stream()
                .filter(known ->
                        kind.equals(known) || SpellingSuggester.isOneEditApart(kind, known))
                .findFirst()
                .map(intended -> "did you mean " + formOf(intended) + "?")
                .orElse(null);
    }

    private static String formOf(String kind) {
        return switch (kind) {
            case "stream" -> STREAM;
            case "partition" -> PARTITION;
            default -> ChannelName.ALL;
        };
    }
}
