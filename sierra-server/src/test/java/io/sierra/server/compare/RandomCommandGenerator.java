package io.sierra.server.compare;

import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Generates random valid and invalid commands on a few streams, most of which share a tag. Appends
 * specify the event id and timestamp, so that two stores get identical events. Each command is a
 * string of space-separated arguments.
 */
final class RandomCommandGenerator {
    /** A consumer group whose system stream is among the append targets. */
    static final String GROUP = "größe";

    private static final List<String> BAD_NUMBERS =
            List.of(
                    "-1",
                    "9223372036854775807",
                    "9223372036854775808",
                    "1e3",
                    "+5",
                    "٣",
                    "007",
                    "4294967296",
                    "-",
                    "+",
                    "(2",
                    "*");
    private static final long SOME_MILLIS = 1_700_000_000_000L;
    private static final long HALF_A_DAY_MILLIS = 43_200_000;

    private final Random random;
    private final String name;
    private final String tag;
    private final String key;
    private final String partition;
    private final String keyOfOrders;

    /** Creates a generator for streams whose ids contain {@code name}. */
    RandomCommandGenerator(Random random, String name, Partitioning partitioning) {
        int partitionId = partitioning.partitionOf(StreamId.of(name).defaultPartitionKey());
        this.random = random;
        this.name = name;
        this.tag = "{" + name + "}";
        this.key = StreamId.of(name).defaultPartitionKey().toString();
        this.partition = Integer.toString(partitionId);
        this.keyOfOrders = SystemStreams.keyOfOrders(partitionId).toString();
    }

    /** Returns a random command that may change events, but not connection or server state. */
    String any() {
        int kind = random.nextInt(100);
        if (kind < 35) {
            return append(stream());
        } else if (kind < 43) {
            return appendMany();
        }
        return kind < 48 ? erase() : kind < 94 ? read() : other();
    }

    /** Returns a random transaction, from MULTI to EXEC or DISCARD. */
    List<String> transaction() {
        List<String> commands = new ArrayList<>(List.of("MULTI"));
        for (int i = random.nextInt(1, 6); i > 0; i--) {
            commands.add(
                    oneOf(
                            () -> append(tagged()),
                            () -> append(tagged()),
                            () -> "ECHECK " + tagged() + " " + expected(),
                            () -> "ESVER " + stream(),
                            this::any));
        }
        commands.add(chance(90) ? "EXEC" : "DISCARD");
        return commands;
    }

    /** Returns a random subscription command that requests a caughtup push. */
    String subscription() {
        String with = " WITH" + maybe(30, " NAMES 1 A") + " CAUGHTUP";
        return oneOf(
                () ->
                        "ESUB "
                                + stream()
                                + " FROM "
                                + one(number(), "LATEST", "TIME " + time())
                                + with,
                () -> "ESUB $erased PARTITION_KEY " + keyOfOrders + " FROM 0" + with,
                () -> "EPSUB " + partition() + " FROM 0" + with + " STREAMPREFIX " + tag);
    }

    private String append(String stream) {
        String named = chance(stream.startsWith("$") ? 50 : 10) ? key() : null;
        return "EAPPEND " + stream + " " + event(scope(stream, named)) + option(named);
    }

    private String appendMany() {
        String named = chance(90) ? key : key();
        StringBuilder command = new StringBuilder("EMAPPEND " + named);
        for (int i = random.nextInt(1, 5); i > 0; i--) {
            command.append(' ').append(tagged()).append(' ').append(event(named));
        }
        return command.toString();
    }

    /** Returns a per-partition namespace for event ids, so that EGET is unambiguous. */
    private String scope(String stream, @Nullable String namedKey) {
        if (namedKey != null) {
            return namedKey;
        }
        return stream.contains(tag) ? key : stream;
    }

    private static String option(@Nullable String namedKey) {
        return namedKey == null ? "" : " PARTITION_KEY " + namedKey;
    }

    private String event(String scope) {
        List<String> options =
                new ArrayList<>(
                        List.of(
                                " EVENT_ID " + id(scope),
                                " TIMESTAMP " + time(),
                                maybe(30, " EXPECTED_VERSION " + expected()),
                                maybe(50, " PAYLOAD " + one("{}", "päy", "y".repeat(80))),
                                maybe(20, " METADATA m"),
                                maybe(2, one(" EXPECTED_VERSON 3", " TIMESTAMP 5"))));
        Collections.shuffle(options, random);
        String eventName =
                chance(90)
                        ? one("A", "A", "B", "Оплачен")
                        : one("$erased", "StreamErased", "GroupChanged", "n".repeat(256));
        return eventName + String.join("", options);
    }

    private String erase() {
        String stream = stream();
        String named = chance(10) ? key() : null;
        return "EERASE "
                + stream
                + " "
                + one("-", number())
                + " "
                + one("+", number())
                + " EVENT_ID "
                + id(scope(stream, named))
                + option(named);
    }

    private String read() {
        return oneOf(
                () -> "ESCAN " + stream() + range() + maybeKey(),
                () -> "ESCAN " + stream() + range() + maybeKey(),
                () -> "EPSCAN " + partition() + range(),
                () -> "EGET " + id(scope(stream(), null)),
                () -> "ESVER " + stream() + maybeKey(),
                () -> "EPSEQ " + partition(),
                () ->
                        "ESTREAMS PREFIX "
                                + one(tag, name, "$")
                                + maybe(30, " AFTER " + stream())
                                + maybeCount()
                                + maybe(50, " WITH VERSION TIME"),
                () ->
                        "ECOUNT"
                                + maybe(80, " PREFIX " + one(tag, name))
                                + maybe(50, " BY " + one("NAME", "DAY")),
                () -> "EREAD" + pollOptions() + " STREAMS " + stream() + " " + one(number(), "$"),
                () ->
                        "EPREAD"
                                + pollOptions()
                                + maybe(30, " STREAMPREFIX " + tag)
                                + " PARTITIONS "
                                + partition()
                                + " "
                                + one(number(), "$"),
                this::readOfRedis);
    }

    private String readOfRedis() {
        return oneOf(
                () ->
                        "XRANGE "
                                + stream()
                                + " "
                                + one("-", "0-1", "(0-0", number())
                                + " +"
                                + maybeCount(),
                () -> "XREVRANGE " + stream() + " + " + one("-", "0-1", time()) + maybeCount(),
                () -> one("XLEN ", "TYPE ", "TTL ", "GET ", "XINFO STREAM ") + stream(),
                () -> "EXISTS " + stream() + " " + stream(),
                () -> "SCAN " + one("0", number()) + " MATCH *" + name + "*" + maybeCount(),
                () -> one("KEYS *" + name + "*", "DBSIZE"));
    }

    private String other() {
        return oneOf(
                () ->
                        one(
                                "PING",
                                "NOSUCH",
                                "ACL WHOAMI",
                                "EXEC",
                                "DISCARD",
                                "WATCH x",
                                "ESUBS GROUPS"),
                () -> "EGROUP " + one(GROUP, name) + " " + one("DELETE", "FROM 0"),
                () -> "EACK " + id(key) + " " + number(),
                () ->
                        one("ESCAN", "EPSCAN", "EGET", "ESVER", "EPSEQ", "ECHECK", "EREAD", "XADD")
                                + maybe(70, " " + one("x", "-", key)));
    }

    private String range() {
        return " "
                + one("-", "+", number())
                + " "
                + one("-", "+", number())
                + maybeCount()
                + maybe(15, " REV")
                + maybe(15, " FROMTIME " + time())
                + maybe(15, " TOTIME " + time())
                + maybe(20, " NAMES " + one("1 A", "2 A B", "1 $erased", "0"))
                + maybe(15, " PREVIEW " + number());
    }

    private String pollOptions() {
        return maybeCount() + maybe(20, " BLOCK " + one("1", "x")) + maybe(20, " NAMES 1 A");
    }

    private String stream() {
        if (chance(12)) {
            return one(
                    "$erased",
                    "$users",
                    "$group-" + GROUP,
                    "$group-" + tag,
                    "$processor-" + name,
                    "$" + name);
        }
        if (chance(3)) {
            return one("x".repeat(256), "{}", name + "é".repeat(100), "a\0b");
        }
        return chance(65) ? tagged() : name + one("c", "pub", "Ж");
    }

    private String tagged() {
        return chance(95) ? tag + one("a", "a", "b", "pub", ":客户") : stream();
    }

    private String key() {
        return one(key, key, key, keyOfOrders, id("key"), "x");
    }

    private String maybeKey() {
        return maybe(15, " PARTITION_KEY " + key());
    }

    private String maybeCount() {
        return maybe(40, " COUNT " + number());
    }

    private String partition() {
        return chance(85) ? one(partition, key) : number();
    }

    private String expected() {
        return chance(50) ? one("any", "exists", "empty") : number();
    }

    private String id(String scope) {
        String text = name + scope + random.nextInt(chance(25) ? 8 : 400);
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }

    private String time() {
        return chance(95)
                ? Long.toString(SOME_MILLIS + random.nextInt(5) * HALF_A_DAY_MILLIS)
                : one("2023-11-15", "2023-11-15T00:00+02:00", "2023-02-30", "9999-01-01", "-1");
    }

    private String number() {
        return chance(93)
                ? Integer.toString(random.nextInt(6))
                : BAD_NUMBERS.get(random.nextInt(BAD_NUMBERS.size()));
    }

    private boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    private String maybe(int percent, String words) {
        return chance(percent) ? words : "";
    }

    private String one(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    @SafeVarargs
    private String oneOf(Supplier<String>... choices) {
        return choices[random.nextInt(choices.length)].get();
    }
}
