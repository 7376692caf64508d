package io.sierra.server.commands;

import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.resp.Arguments;
import io.sierra.server.text.SpellingSuggester;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds the error for an unknown command. Libraries match on Redis's wording of its prefix. */
final class UnknownCommandError {
    private static final int MAX_LENGTH_BYTES = 128;

    private static final String NO_VALUES =
            "this server stores only event streams; use EAPPEND to append an event";

    private static final String USE_TRIM =
            "use ETRIM <stream_id> ALL to delete a stream permanently";
    private static final String USE_RETENTION =
            "use ERETAIN <stream_id|prefix*> DAYS <n> to expire old events";
    private static final String NO_FLUSH =
            "use ETRIM to delete one stream at a time; in tests, use new stream ids or a separate"
                    + " server";
    private static final String NO_ENTRY_DELETION =
            "ERR deleting single entries is not supported: use XACK to acknowledge an entry, XTRIM"
                    + " to remove the oldest entries, or EERASE to erase contents permanently";
    private static final String NO_SCRIPTS = "ERR scripting is not supported";

    /** Errors for unsupported commands that applications of Redis Streams may send. */
    private static final Map<String, String> UNSUPPORTED =
            Map.of(
                    "XDEL", NO_ENTRY_DELETION,
                    "XDELEX", NO_ENTRY_DELETION,
                    "XACKDEL", NO_ENTRY_DELETION,
                    "XSETID",
                            "ERR XSETID is not supported: the server assigns stream versions"
                                    + " automatically",
                    "XCFGSET", "ERR XCFGSET is not supported: IDMP ids never expire on this server",
                    "EVAL", NO_SCRIPTS,
                    "EVALSHA", NO_SCRIPTS,
                    "EVAL_RO", NO_SCRIPTS,
                    "EVALSHA_RO", NO_SCRIPTS,
                    "SCRIPT", NO_SCRIPTS);

    /** Hints that name the SierraDB alternative to a Redis command. */
    private static final Map<String, String> ALTERNATIVES =
            Map.ofEntries(
                    Map.entry("DEL", USE_TRIM),
                    Map.entry("UNLINK", USE_TRIM),
                    Map.entry("EXPIRE", USE_RETENTION),
                    Map.entry("PEXPIRE", USE_RETENTION),
                    Map.entry("FLUSHDB", NO_FLUSH),
                    Map.entry("FLUSHALL", NO_FLUSH),
                    Map.entry("SET", NO_VALUES),
                    Map.entry("HSET", NO_VALUES),
                    Map.entry("LPUSH", NO_VALUES),
                    Map.entry("RPUSH", NO_VALUES),
                    Map.entry("SADD", NO_VALUES),
                    Map.entry("ZADD", NO_VALUES));

    private UnknownCommandError() {}

    /** Returns the error text. {@code known} has the lower-case names of all commands. */
    static String text(Arguments request, List<String> known) {
        String name = request.upperCaseName();
        String rejection = UNSUPPORTED.get(name);
        if (rejection != null) {
            return rejection;
        }
        String instead = ALTERNATIVES.getOrDefault(name, suggestionFor(name, known));
        if (instead != null) {
            return "ERR unknown command '" + name + "': " + instead;
        }
        StringBuilder text = new StringBuilder("ERR unknown command '");
        text.append(truncate(request.bytes(0), MAX_LENGTH_BYTES));
        text.append("', with args beginning with: ");
        int start = text.length();
        for (int i = 1; i < request.count(); i++) {
            int remaining = MAX_LENGTH_BYTES - (text.length() - start);
            if (remaining <= 0) {
                break;
            }
            text.append('\'').append(truncate(request.bytes(i), remaining)).append("' ");
        }
        return text.toString();
    }

    /** Suggests an event command that is one typo away from the name, or returns null. */
    private static @Nullable String suggestionFor(String name, List<String> names) {
        return names.stream()
                .map(known -> known.toUpperCase(Locale.ROOT))
                .filter(known ->
                        known.startsWith("E") && SpellingSuggester.isOneEditApart(name, known))
                .findFirst()
                .map(known -> "did you mean " + known + "?")
                .orElse(null);
    }

    /** Decodes at most {@code maxLength} bytes, stopping at a zero byte as Redis does. */
    private static String truncate(byte[] bytes, int maxLength) {
        int length = 0;
        while (length < Math.min(bytes.length, maxLength) && bytes[length] != 0) {
            length++;
        }
        return TextExcerpt.prefix(bytes, length);
    }
}
