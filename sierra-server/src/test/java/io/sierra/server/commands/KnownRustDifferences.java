package io.sierra.server.commands;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** The intended differences from the Rust server, SierraDB 0.3.1, each with its reason. */
final class KnownRustDifferences {
    /** The number of vectors per command that are skipped: server commands and unknown commands. */
    static final SortedMap<String, Long> NOT_PARSED_HERE = new TreeMap<>();

    private static final String POSITIONAL_PAYLOAD = "a third value of EAPPEND is the payload";
    private static final String SUBSCRIBE_SYNTAX = "ESUB as documented, EPSUB with keys and ranges";
    private static final String STRICT_OPTIONS = "options given twice or malformed are errors";
    private static final String MISSPELT = "a misspelt option must not write to another stream";
    private static final String INLINE_COMMANDS = "what does not begin with * is an inline command";
    private static final String MALFORMED_FRAMES =
            "malformed frames get the errors of Redis, no-ops nothing";
    private static final String BAD_VALUE = "an error names the option and what was expected";
    private static final String SCANS = "scans have more options";
    private static final String TIMES = "subscriptions may begin at a time";
    private static final String KEYWORDS = "keywords are ASCII";

    private static final String FORM =
            ": the form is EAPPEND <stream_id> <event_name> [PAYLOAD <data>] [METADATA <data>]"
                    + " [EXPECTED_VERSION <version>] [EVENT_ID <uuid>] [PARTITION_KEY <uuid>]"
                    + " [TIMESTAMP <time>]";

    private static final String SELECTOR =
            "*, partition id or key, a comma-separated list of them or a range of ids"
                    + " (first-last)";

    private record Difference(String reason, String ours) {}

    private static final Map<String, Difference> DIFFERENCES = new LinkedHashMap<>();

    static {
        notParsedHere();
        differ(POSITIONAL_PAYLOAD, "EAPPEND s E x", "parses");
        differ(POSITIONAL_PAYLOAD, "EAPPEND s E {\"a\":1}", "parses");
        differ(
                POSITIONAL_PAYLOAD,
                "EAPPEND s E junk PAYLOAD x",
                "INVALIDARG payload already specified as third value" + FORM);
        differ(POSITIONAL_PAYLOAD, "EAPPEND orders order-456 OrderCreated", "parses");
        differ(
                POSITIONAL_PAYLOAD,
                "EAPPEND orders order-456 OrderCreated PAYLOAD x",
                "INVALIDARG payload already specified as third value" + FORM);
        differ(SUBSCRIBE_SYNTAX, "ESUB s FROM :50", "parses");
        differ(SUBSCRIBE_SYNTAX, "EPSUB 0-127", "parses");
        differ(SUBSCRIBE_SYNTAX, "EPSUB <uuid>", "parses");
        differ(
                SUBSCRIBE_SYNTAX,
                "EPSUB",
                "INVALIDARG unexpected end of input: expected " + SELECTOR);
        for (String selector : List.of("5,", "abc", "65536", "1,70000")) {
            differ(
                    SUBSCRIBE_SYNTAX,
                    "EPSUB " + selector,
                    "INVALIDARG unexpected string: expected " + SELECTOR);
        }
        differ(SUBSCRIBE_SYNTAX, "EPSUB :-1", "INVALIDARG unexpected number: expected " + SELECTOR);
        differ(KEYWORDS, "EPSUB * wındow 5", "INVALIDARG unexpected string: expected end of input");
        differ(
                STRICT_OPTIONS,
                "EAPPEND s E PAYLOAD '' PAYLOAD b",
                "INVALIDARG payload already specified");
        differ(
                STRICT_OPTIONS,
                "EAPPEND s E EXPECTED_VERSION any EXPECTED_VERSION 2",
                "INVALIDARG expected version already specified");
        badTime("EMAPPEND <uuid> s E TIMESTAMP abc", "abc");
        differ(
                STRICT_OPTIONS,
                "EMAPPEND <uuid> s E EVENT_ID bad",
                "INVALIDARG unexpected string: expected UUID after EVENT_ID"
                        + Requests.ABOUT_UUIDS);
        differ(
                STRICT_OPTIONS,
                "EMAPPEND <uuid> s E EXPECTED_VERSION bad",
                "INVALIDARG unexpected string: expected number, any, exists or empty after"
                        + " EXPECTED_VERSION");
        differ(
                STRICT_OPTIONS,
                "EMAPPEND <uuid> s E PARTITION_KEY <uuid>",
                "INVALIDARG EMAPPEND has no PARTITION_KEY option: pass the partition key as the"
                        + " first argument");
        differ(
                STRICT_OPTIONS,
                "EMAPPEND <uuid> s E PAYLOAD",
                "INVALIDARG unexpected end of input: expected data after PAYLOAD");
        differ(
                STRICT_OPTIONS,
                "EMAPPEND <uuid> s E EXPECTED_VERSION",
                "INVALIDARG unexpected end of input: expected number, any, exists or empty after"
                        + " EXPECTED_VERSION");
        differ(
                STRICT_OPTIONS,
                "EMAPPEND <uuid> s E PAYLOAD :5",
                "INVALIDARG unexpected number: expected data after PAYLOAD");
        differ(
                STRICT_OPTIONS,
                "EMAPPEND <uuid> s E PAYLOAD a METADATA",
                "INVALIDARG unexpected end of input: expected data after METADATA");
        misspelt("EMAPPEND <uuid> s E EXPECTED_VERSON 3", "EXPECTED_VERSION", "EXPECTED_VERSON");
        misspelt("ESUB s FORM 50", "FROM", "FORM");
        differ(INLINE_COMMANDS, "PING⏎", "OK Ping");
        differ(INLINE_COMMANDS, "HELLO 3⏎", "request HELLO, 2 words");
        differ(INLINE_COMMANDS, "HELLO 2⏎", "request HELLO, 2 words");
        differ(INLINE_COMMANDS, "hello 3⏎", "request hello, 2 words");
        differ(INLINE_COMMANDS, "$4⏎PING⏎", "request $4, 1 words\nOK Ping");
        differ(INLINE_COMMANDS, ">1⏎$4⏎PING⏎", "request >1, 1 words\nrequest $4, 1 words\nOK Ping");
        differ(INLINE_COMMANDS, "~1⏎$4⏎PING⏎", "request ~1, 1 words\nrequest $4, 1 words\nOK Ping");
        differ(
                INLINE_COMMANDS,
                "%1⏎$4⏎PING⏎:1⏎",
                "request %1, 1 words\nrequest $4, 1 words\nOK Ping\nrequest :1, 1 words");
        differ(
                INLINE_COMMANDS,
                "|1⏎+a⏎+b⏎*1⏎$4⏎PING⏎",
                "request |1, 1 words\nrequest +a, 1 words\nrequest +b, 1 words\nOK Ping");
        differ(INLINE_COMMANDS, "_⏎", "request _, 1 words");
        differ(INLINE_COMMANDS, "+PING⏎", "request +PING, 1 words");
        differ(INLINE_COMMANDS, "HTTP⏎", "request HTTP, 1 words");
        differ(MALFORMED_FRAMES, "*0⏎", "nothing");
        differ(MALFORMED_FRAMES, "*-1⏎", "nothing");
        differ(
                MALFORMED_FRAMES,
                "*1⏎$-1⏎",
                "-ERR Protocol error: invalid bulk length, connection closed");
        differ(MALFORMED_FRAMES, "⏎", "nothing");
        differ(
                MALFORMED_FRAMES,
                "*?⏎$4⏎PING⏎.⏎",
                "-ERR Protocol error: invalid multibulk length, connection closed");
        differ(
                MALFORMED_FRAMES,
                "*abc⏎",
                "-ERR Protocol error: invalid multibulk length, connection closed");
        differ(
                MALFORMED_FRAMES,
                "*1⏎$?⏎;4⏎PING⏎;0⏎",
                "-ERR Protocol error: invalid bulk length, connection closed");
        differ(
                MALFORMED_FRAMES,
                "*+1⏎$4⏎PING⏎",
                "-ERR Protocol error: invalid multibulk length, connection closed");
        differ(
                MALFORMED_FRAMES,
                "*01⏎$04⏎PING⏎",
                "-ERR Protocol error: invalid multibulk length, connection closed");
        differ(MALFORMED_FRAMES, "*-2⏎", "nothing");
        badValues();
        for (String word : List.of("x", "-1", "DEFAULT 5", "-")) {
            differ(
                    TIMES,
                    "EPSUB * FROM " + word,
                    "INVALIDARG unexpected string: expected LATEST, number, TIME or MAP");
        }
        differ(
                TIMES,
                "EPSUB * FROM",
                "INVALIDARG unexpected end of input: expected LATEST, number, TIME or MAP");
        scan("ESCAN s - + junk", "string: expected PARTITION_KEY, CONSISTENT, ");
        scan("ESCAN s - + COUNT 5 junk", "string: expected PARTITION_KEY, CONSISTENT, ");
        scan("ESCAN s - + _", "null: expected PARTITION_KEY, CONSISTENT, ");
        scan("EPSCAN 1 - + junk", "string: expected STREAMPREFIX, ");
        scan("EPSCAN 1 - + COUNT 5 junk", "string: expected STREAMPREFIX, ");
        scan("EPSCAN 1 - + PARTITION_KEY <uuid>", "string: expected STREAMPREFIX, ");
        scan("EPSCAN 1 - + :7", "number: expected STREAMPREFIX, ");
        differ(KEYWORDS, "EAPPEND s E expected_verſion 1", "INVALIDARG too many values" + FORM);
    }

    /** The Rust server reports an invalid option value as an unknown option. */
    private static void badValues() {
        badValue(
                "data after PAYLOAD",
                "end of input",
                "EAPPEND s E PAYLOAD",
                "EAPPEND s E PAYLOAD x PAYLOAD");
        badValue(
                "data after PAYLOAD",
                "number",
                "EAPPEND s E PAYLOAD :5",
                "EAPPEND s E PAYLOAD (123⏎");
        badValue("data after PAYLOAD", "null", "EAPPEND s E PAYLOAD _");
        badValue(
                "UUID after EVENT_ID" + Requests.ABOUT_UUIDS, "string", "EAPPEND s E EVENT_ID bad");
        badValue(
                "UUID after EVENT_ID" + Requests.ABOUT_UUIDS,
                "end of input",
                "EAPPEND s E EVENT_ID");
        badValue(
                "UUID after PARTITION_KEY" + Requests.ABOUT_KEYS,
                "string",
                "EAPPEND s E PARTITION_KEY bad",
                "ESCAN s - + PARTITION_KEY bad");
        badValue(
                "number, any, exists or empty after EXPECTED_VERSION",
                "string",
                "EAPPEND s E EXPECTED_VERSION -1",
                "EAPPEND s E EXPECTED_VERSION 18446744073709551616",
                "EAPPEND s E EXPECTED_VERSION foo",
                "EAPPEND s E EXPECTED_VERSION ''");
        badValue(
                "number, any, exists or empty after EXPECTED_VERSION",
                "number",
                "EAPPEND s E EXPECTED_VERSION :-1");
        badValue(
                "number, any, exists or empty after EXPECTED_VERSION",
                "null",
                "EAPPEND s E EXPECTED_VERSION _");
        badValue(
                "number, any, exists or empty after EXPECTED_VERSION",
                "end of input",
                "EAPPEND s E EXPECTED_VERSION");
        badTime("EAPPEND s E TIMESTAMP x", "x");
        badTime("EAPPEND s E TIMESTAMP -5", "-5");
        badValue("time after TIMESTAMP", "end of input", "EAPPEND s E TIMESTAMP");
        badValue(
                "number after COUNT",
                "end of input",
                "ESCAN s - + COUNT",
                "EPSCAN 1 - + COUNT",
                "EPSCAN 1 - + COUNT 5 COUNT");
        badValue(
                "number after COUNT",
                "string",
                "ESCAN s - + COUNT x",
                "ESCAN s - + COUNT -1",
                "EPSCAN 1 - + COUNT x");
        badValue(
                "UUID after PARTITION_KEY" + Requests.ABOUT_KEYS,
                "end of input",
                "ESCAN s - + PARTITION_KEY");
        for (String vector :
                List.of(
                        "EMAPPEND x",
                        "EMAPPEND bad s E",
                        "ESVER s PARTITION_KEY x",
                        "ESUB s PARTITION_KEY bad")) {
            differ(
                    BAD_VALUE,
                    vector,
                    "INVALIDARG invalid partition key: expected a UUID" + Requests.ABOUT_KEYS);
        }
        badValue("data after PAYLOAD", "string", "EAPPEND s E PAYLOAD =5⏎mkd:x⏎");
        badValue("data after PAYLOAD", "boolean", "EAPPEND s E PAYLOAD #t⏎");
        badValue("data after PAYLOAD", "double", "EAPPEND s E PAYLOAD ,1.5⏎");
    }

    private static void misspelt(String vector, String intended, String word) {
        differ(
                MISSPELT,
                vector,
                "INVALIDARG did you mean "
                        + intended
                        + " instead of '"
                        + word
                        + "'? To use this word as a stream id, list that stream first or add the id"
                        + " to the setting stream.ids_like_options");
    }

    private static void scan(String vector, String found) {
        differ(
                SCANS,
                vector,
                "INVALIDARG unexpected "
                        + found
                        + "COUNT, REV, FROMTIME, TOTIME, NAMES, CONTAINS, PREVIEW, FIELDS, FORMAT"
                        + " or end of input");
    }

    private static void badTime(String vector, String given) {
        differ(
                BAD_VALUE,
                vector,
                "INVALIDARG TIMESTAMP must be milliseconds since 1970 or a time like"
                        + " 2024-05-06T07:08:09Z, not "
                        + given);
    }

    private static void badValue(String expected, String found, String... vectors) {
        for (String vector : vectors) {
            differ(BAD_VALUE, vector, "INVALIDARG unexpected " + found + ": expected " + expected);
        }
    }

    private KnownRustDifferences() {}

    static Set<String> names() {
        return DIFFERENCES.keySet();
    }

    /** Returns the result that this server must produce for a vector. */
    static String expected(ProtocolTestVector vector) {
        Difference difference = DIFFERENCES.get(vector.name());
        if (difference != null) {
            return difference.ours();
        }
        String upstream = vector.upstream();
        return upstream.matches("INVALIDARG invalid (event|subscription) id")
                ? upstream + ": expected a UUID" + Requests.ABOUT_UUIDS
                : upstream;
    }

    /** Returns the reason for a vector's difference, or an empty string. */
    static String reason(ProtocolTestVector vector) {
        Difference difference = DIFFERENCES.get(vector.name());
        return difference == null ? "" : difference.reason();
    }

    private static void notParsedHere() {
        NOT_PARSED_HERE.put("HELLO", 14L);
        NOT_PARSED_HERE.put("INFO", 6L);
        NOT_PARSED_HERE.put("PING", 8L);
        // The Rust server lacks these commands. This server supports them or replies as Redis does.
        NOT_PARSED_HERE.put("AUTH", 1L);
        NOT_PARSED_HERE.put("CLIENT", 1L);
        NOT_PARSED_HERE.put("COMMAND", 2L);
        NOT_PARSED_HERE.put("QUIT", 1L);
        NOT_PARSED_HERE.put("SELECT", 1L);
        NOT_PARSED_HERE.put("", 1L);
        NOT_PARSED_HERE.put("FOO", 1L);
        NOT_PARSED_HERE.put("FOO BAR", 1L);
        NOT_PARSED_HERE.put("é", 1L);
        NOT_PARSED_HERE.put("\uFFFD\uFFFD", 1L);
    }

    private static void differ(String reason, String vector, String ours) {
        DIFFERENCES.put(vector, new Difference(reason, ours));
    }
}
