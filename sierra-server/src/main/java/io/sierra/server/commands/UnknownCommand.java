package io.sierra.server.commands;

import io.sierra.server.resp.Arguments;
import io.sierra.server.text.DidYouMean;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Redis's answer to a command that it does not know; libraries look for its first words. */
final class UnknownCommand {
    private static final int MAX_LENGTH_BYTES = 128;

    private static final String NO_VALUES =
            "this server stores only event streams; use EAPPEND to append an event";

    private static final String BY_TRIM =
            "use ETRIM <stream_id> ALL to delete a stream permanently";
    private static final String BY_RULE =
            "use ERETAIN <stream_id|prefix*> DAYS <n> to expire old events";
    private static final String NO_FLUSH =
            "use ETRIM to delete one stream at a time; in tests, use new stream ids or a separate"
                    + " server";
    private static final String ENTRIES_STAY =
            "ERR deleting single entries is not supported: use XACK to acknowledge an entry, XTRIM"
                    + " to remove the oldest entries, or EERASE to erase contents permanently";
    private static final String NO_SCRIPTS = "ERR scripting is not supported";

    /** Errors for commands that programs written for Redis's streams may send. */
    private static final Map<String, String> REFUSALS =
            Map.of(
                    "XDEL", ENTRIES_STAY,
                    "XDELEX", ENTRIES_STAY,
                    "XACKDEL", ENTRIES_STAY,
                    "XSETID",
                            "ERR XSETID is not supported: the server assigns stream versions"
                                    + " automatically",
                    "XCFGSET", "ERR XCFGSET is not supported: IDMP ids never expire on this server",
                    "EVAL", NO_SCRIPTS,
                    "EVALSHA", NO_SCRIPTS,
                    "EVAL_RO", NO_SCRIPTS,
                    "EVALSHA_RO", NO_SCRIPTS,
                    "SCRIPT", NO_SCRIPTS);

    /** Hints in place of Redis's commands that write or follow data. */
    private static final Map<String, String> INSTEAD =
            Map.ofEntries(
                    Map.entry("DEL", BY_TRIM),
                    Map.entry("UNLINK", BY_TRIM),
                    Map.entry("EXPIRE", BY_RULE),
                    Map.entry("PEXPIRE", BY_RULE),
                    Map.entry("FLUSHDB", NO_FLUSH),
                    Map.entry("FLUSHALL", NO_FLUSH),
                    Map.entry("SET", NO_VALUES),
                    Map.entry("HSET", NO_VALUES),
                    Map.entry("LPUSH", NO_VALUES),
                    Map.entry("RPUSH", NO_VALUES),
                    Map.entry("SADD", NO_VALUES),
                    Map.entry("ZADD", NO_VALUES));

    private UnknownCommand() {}

    /**
     * The text of the error.
     *
     * @param known names of all commands, in lower case
     */
    static String text(Arguments request, List<String> known) {
        String name = request.upperCaseName();
        String refusal = REFUSALS.get(name);
        if (refusal != null) {
            return refusal;
        }
        String instead = INSTEAD.getOrDefault(name, slipIn(name, known));
        if (instead != null) {
            return "ERR unknown command '" + name + "': " + instead;
        }
        StringBuilder text = new StringBuilder("ERR unknown command '");
        text.append(cut(request.bytes(0), MAX_LENGTH_BYTES));
        text.append("', with args beginning with: ");
        int start = text.length();
        for (int i = 1; i < request.count(); i++) {
            int room = MAX_LENGTH_BYTES - (text.length() - start);
            if (room <= 0) {
                break;
            }
            text.append('\'').append(cut(request.bytes(i), room)).append("' ");
        }
        return text.toString();
    }

    /** Names the command on events that differs by one slip; null if there is none. */
    private static @Nullable String slipIn(String name, List<String> names) {
        return names.stream()
                .map(known -> known.toUpperCase(Locale.ROOT))
                .filter(known -> known.startsWith("E") && DidYouMean.isOneSlip(name, known))
                .findFirst()
                .map(known -> "did you mean " + known + "?")
                .orElse(null);
    }

    /** Decodes up to a zero byte, as in C. */
    private static String cut(byte[] bytes, int maxLength) {
        int length = 0;
        while (length < Math.min(bytes.length, maxLength) && bytes[length] != 0) {
            length++;
        }
        return new String(bytes, 0, length, StandardCharsets.UTF_8);
    }
}
