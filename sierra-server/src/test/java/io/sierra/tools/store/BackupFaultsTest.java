package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.testing.LongRunningTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Breaks each object of a target and each partition of a store in turn. Every restore must equal
 * the model or report what is missing, and every suggested command must work.
 */
@SystemTest
final class BackupFaultsTest {
    private static final int PARTITIONS = 4;
    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(PARTITIONS, 2)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
    private static final Pattern POINT = Pattern.compile("(?m)^recovery point (\\S+Z)");
    private static final Pattern COMMAND = Pattern.compile("(?m)^  sierradb (.*)$");
    private static final Pattern WARNING = Pattern.compile("(?m)^  (\\S+): .*WARNING");
    private static final Pattern LOST =
            Pattern.compile(
                    "accepted as lost: .*: partition (\\d+), sequences? (\\d+)(?: to (\\d+))?");

    @TempDir private Path home;
    private Random random = new Random(1);
    private int appended;

    /** The events at each recovery point. */
    private final NavigableMap<Instant, List<Event>> model = new TreeMap<>();

    /** The contents of all events that were erased at any time, in either history. */
    private final Set<String> erased = new HashSet<>();

    private record Event(int partition, long sequence, String stream, String contents) {}

    private enum Fault {
        DELETED,
        TRUNCATED,
        CORRUPT
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 1);
    }

    static LongStream moreSeeds() {
        return RandomTestSeeds.from(2, 2);
    }

    private CommandLineResult run(String line) {
        return CommandLineResult.of(home, line.split(" ", -1));
    }

    private static List<Event> eventsOf(EventReader reader, int partition) throws IOException {
        List<Event> events = new ArrayList<>();
        var _ =
                reader.scanPartition(
                        partition,
                        new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false),
                        Long.MAX_VALUE,
                        reader.watermark(partition),
                        event -> {
                            String contents =
                                    new String(EventFieldCopier.payloadOf(event), UTF_8).strip();
                            return events.add(
                                    new Event(
                                            partition,
                                            event.partitionSequence(),
                                            EventFieldCopier.streamIdOf(event).toString(),
                                            contents));
                        });
        events.removeIf(event -> event.stream.startsWith("$"));
        return events;
    }

    private static List<Event> eventsOf(EventReader reader) throws IOException {
        List<Event> events = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            events.addAll(eventsOf(reader, partition));
        }
        return events;
    }

    private List<Event> eventsIn(String directory) throws IOException {
        try (EventStore store = EventStore.open(home.resolve(directory), STORE)) {
            return eventsOf(store.engine().reader());
        }
    }

    private List<Event> withErasures(List<Event> events) {
        return events.stream().map(this::withErasure).toList();
    }

    private Event withErasure(Event event) {
        return erased.contains(event.contents)
                ? new Event(event.partition, event.sequence, event.stream, "")
                : event;
    }

    private static Instant pointIn(CommandLineResult result) {
        Matcher point = POINT.matcher(result.out());
        assertThat(point.find()).as("%s", result).isTrue();
        return Instant.parse(point.group(1));
    }

    /** A running server with a client. */
    private final class Store implements AutoCloseable {
        final RealServer server;
        final RespClient client;

        Store(String directory) throws IOException {
            Path data = home.resolve(directory);
            // Like the launcher, keep a copy of the users, whose partition may go offline.
            AccessControlOptions access =
                    new AccessControlOptions(null, null, data.resolve("users.acl"), false);
            server = RealServer.with(STORE, data, settings -> settings.access = access);
            client = new RespClient(server.address());
        }

        void append(String stream, int paddingBytes) throws IOException {
            String contents = "<" + appended++ + ">" + " ".repeat(paddingBytes);
            String reply = MailboxRetry.call(client, "EAPPEND", stream, "Changed", contents);
            assertThat(reply).doesNotStartWith("-");
        }

        void appendToAll(int paddingBytes) throws IOException {
            for (int i = 0; i < 12; i++) {
                append("order-" + i, random.nextInt(paddingBytes + 1));
            }
        }

        void trimAndErase(String stream, int keep, String last) throws IOException {
            eventsOf(server.node().reader()).stream()
                    .filter(event -> event.stream.equals(stream))
                    .forEach(event -> erased.add(event.contents));
            assertThat(client.call("ETRIM", stream, "KEEP", "" + keep)).doesNotStartWith("-");
            assertThat(client.call("EERASE", stream, "-", last)).doesNotStartWith("-");
        }

        CommandLineResult tryBackup(String target, String options) {
            return run(
                    "backup %s --address 127.0.0.1:%d%s"
                            .formatted(target, server.address().getPort(), options));
        }

        Instant backUp(String options) throws IOException {
            CommandLineResult result = tryBackup("target", options);
            assertThat(result.exitCode()).as("%s", result).isZero();
            model.put(pointIn(result), eventsOf(server.node().reader()));
            return pointIn(result);
        }

        @Override
        public void close() throws IOException {
            client.close();
            server.close();
        }
    }

    /** Writes two histories with two bases each, and returns a late point of the first history. */
    private Instant buildTarget() throws IOException {
        Instant fork;
        Instant abandoned;
        String lostEvent;
        try (Store old = new Store("old")) {
            for (String person : List.of("ada", "ada", "bob", "bob", "eve", "eve", "joe")) {
                old.append(person, 0);
            }
            old.appendToAll(60_000);
            old.backUp(" --take-over");
            old.appendToAll(100);
            old.backUp(" --fold-bytes 1");
            old.appendToAll(100);
            fork = old.backUp("");
            lostEvent = "<" + appended + ">";
            old.append("eve", 0);
            old.append("bob", 0); // has the version of an event that the other history erases
            old.appendToAll(100);
            abandoned = old.backUp("");
            old.trimAndErase("ada", 0, "+");
            old.backUp("");
        }
        assertThat(run("restore target --dir new --to-time " + fork).exitCode()).isZero();
        try (Store successor = new Store("new")) {
            successor.append("bob", 0);
            successor.backUp(" --take-over --yes");
            successor.trimAndErase("bob", 1, "2");
            successor.appendToAll(100);
            successor.backUp(" --fold-bytes 1");
            successor.trimAndErase("eve", 1, "+");
            erased.add(lostEvent);
            successor.backUp("");
            successor.appendToAll(100);
            successor.backUp("");
        }
        return abandoned;
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void restore_equalsTheModelOrReportsTheLoss_whateverObjectIsBroken(long seed)
            throws IOException {
        random = new Random(seed);
        Instant abandoned = buildTarget();
        for (Instant point : model.keySet()) {
            assertThat(check("restore target --dir copy --to-time " + point, point, "intact"))
                    .isTrue();
        }
        List<Path> files;
        try (Stream<Path> all = Files.walk(home.resolve("target"))) {
            files =
                    all.filter(Files::isRegularFile)
                            .filter(file -> !file.endsWith("LOCK"))
                            .sorted()
                            .toList();
        }
        Path newestDelta =
                files.stream()
                        .filter(file -> file.startsWith(home.resolve("target/log")))
                        .toList()
                        .getLast();
        for (int index = 0; index < files.size(); index++) {
            Path file = files.get(index);
            byte[] intact = Files.readAllBytes(file);
            for (Fault fault : faultsOf(index, seed)) {
                byte[] broken = intact.clone();
                int at = random.nextInt(intact.length - 1);
                broken[at] ^= 0x40;
                Files.write(file, fault == Fault.TRUNCATED ? Arrays.copyOf(intact, at) : broken);
                if (fault == Fault.DELETED) {
                    Files.delete(file);
                }
                String context = "%s %s at %d".formatted(file, fault, at);
                // Nothing in a target refers to its newest delta.
                Instant newest =
                        file.equals(newestDelta) && fault == Fault.DELETED
                                ? model.lowerKey(model.lastKey())
                                : model.lastKey();
                var _ = check("restore target --dir copy", newest, context);
                var _ =
                        check(
                                "restore target --dir copy --to-time " + abandoned,
                                abandoned,
                                context);
            }
            Files.write(file, intact);
        }
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("moreSeeds")
    @LongRunningTest
    void restore_equalsTheModelOrReportsTheLoss_withMoreSeeds(long seed) throws IOException {
        restore_equalsTheModelOrReportsTheLoss_whateverObjectIsBroken(seed);
    }

    /** Outside an exhaustive run, each object gets one fault, and the faults take turns. */
    private static List<Fault> faultsOf(int objectIndex, long seed) {
        List<Fault> all = List.of(Fault.values());
        Fault next = all.get(Math.floorMod(seed + objectIndex, all.size()));
        return TestScale.sampled(List.of(next), all);
    }

    /** Runs a restore and the commands that it suggests. Returns true if it was exact. */
    private boolean check(String command, Instant wanted, String fault) throws IOException {
        CommandLineResult result = run(command);
        String context = "%s: %s: %s".formatted(fault, command, result);
        List<String> advice =
                COMMAND.matcher(result.err()).results().map(found -> found.group(1)).toList();
        if (!result.out().contains("restored backup")) {
            assertThat(result.exitCode()).as(context).isOne();
            assertThat(advice).as(context).isNotEmpty();
            for (String next : advice) {
                assertThat(next).as(context).isNotEqualTo(command);
                Instant point =
                        next.contains("--to-time")
                                ? Instant.parse(next.replaceAll(".*--to-time (\\S+).*", "$1"))
                                : wanted;
                if (!point.equals(wanted)) {
                    assertThat(result.err())
                            .as(context)
                            .contains("stored after " + point + " are missing");
                }
                var _ = check(next, point, fault);
            }
            return false;
        }
        Instant point = pointIn(result);
        if (!point.equals(wanted)) {
            assertThat(result.err()).as(context).contains("cannot be restored");
        }
        List<Event> expected =
                new ArrayList<>(withErasures(Objects.requireNonNull(model.get(point), context)));
        for (String repair : advice) {
            CommandLineResult repaired = run(repair + " --yes");
            context += repaired;
            assertThat(repaired.out()).as(context).doesNotContain("LOST:");
            for (MatchResult lost : LOST.matcher(repaired.out()).results().toList()) {
                long last = Long.parseLong(lost.group(lost.group(3) == null ? 2 : 3));
                expected.removeIf(event ->
                        event.partition == Integer.parseInt(lost.group(1))
                                && event.sequence >= Long.parseLong(lost.group(2))
                                && event.sequence <= last);
            }
        }
        List<Event> restored = eventsIn("copy");
        List<String> named =
                WARNING.matcher(result.out()).results().map(found -> found.group(1)).toList();
        List<Event> excused =
                restored.stream()
                        .map(event -> named.contains(event.stream) ? withErasure(event) : event)
                        .toList();
        // The restore cannot name the streams of unreadable tombstones, and must fail instead.
        boolean lacksTombstones = result.err().contains("any tombstones there are not applied");
        assertThat(lacksTombstones ? withErasures(restored) : excused)
                .as(context)
                .isEqualTo(expected);
        if (!point.equals(wanted) || !advice.isEmpty() || lacksTombstones) {
            assertThat(result.exitCode()).as(context).isOne();
        }
        delete("copy");
        return result.exitCode() == 0 && named.isEmpty();
    }

    private void delete(String directory) throws IOException {
        try (Stream<Path> files = Files.walk(home.resolve(directory))) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** Flips a bit in an event's contents on the disk; a second call undoes the first. */
    private void flip(Event event) throws IOException {
        try (Stream<Path> files = Files.walk(home.resolve("live"))) {
            for (Path file : files.filter(path -> path.endsWith("data.evts")).toList()) {
                String text = Files.readString(file, ISO_8859_1);
                int at = text.indexOf(event.contents + " ".repeat(8));
                if (at >= 0) {
                    try (RandomAccessFile data = new RandomAccessFile(file.toFile(), "rw")) {
                        data.seek(at + event.contents.length() + 8L);
                        data.write(text.charAt(at + event.contents.length() + 8) ^ 1);
                    }
                }
            }
        }
    }

    /**
     * A corrupt sealed segment fails the reads, and a corrupt open one takes the partition offline.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unreadablePartition_lagsAloneAndCatchesUp(boolean isSealed) throws IOException {
        try (Store store = new Store("live")) {
            store.appendToAll(100);
            store.backUp(" --take-over");
        }
        Instant complete = model.lastKey();
        for (int partition = 0; partition < TestScale.sampled(1, PARTITIONS); partition++) {
            Event victim;
            List<Event> all;
            try (Store store = new Store("live")) {
                for (int i = 0; i < 36; i++) {
                    store.append("order-" + i % 12, isSealed && i >= 24 ? 70_000 : 16);
                }
                List<Event> own = eventsOf(store.server.node().reader(), partition);
                int first = appended - 24;
                victim =
                        own.stream()
                                .filter(event ->
                                        Integer.parseInt(event.contents.replaceAll("\\D", ""))
                                                >= first)
                                .findFirst()
                                .orElseThrow();
                all = eventsOf(store.server.node().reader());
            }
            flip(victim);
            String lags = "partition " + partition + " lags";
            try (Store store = new Store("live")) {
                // Into the existing target, a new continuous target, and a single backup.
                for (String target : List.of("target", "base" + partition, "single" + partition)) {
                    CommandLineResult backup =
                            store.tryBackup(
                                    target, target.startsWith("base") ? " --take-over" : "");
                    assertThat(backup.exitCode()).as("%s", backup).isOne();
                    assertThat(backup.err()).containsOnlyOnce(" lags").contains(lags);
                    CommandLineResult restore = run("restore " + target + " --dir copy");
                    Matcher early =
                            Pattern.compile(
                                            "partition "
                                                    + partition
                                                    + " ends early: .* sequence (\\d+) on")
                                    .matcher(restore.err());
                    assertThat(early.find()).as("%s", restore).isTrue();
                    assertThat(restore.exitCode()).isOne();
                    long end = Long.parseLong(early.group(1));
                    if (isSealed) {
                        assertThat(end).as("%s", backup).isEqualTo(victim.sequence);
                    }
                    assertThat(eventsIn("copy"))
                            .isEqualTo(
                                    all.stream()
                                            .filter(event ->
                                                    event.partition != victim.partition
                                                            || event.sequence < end)
                                            .toList());
                    delete("copy");
                }
            }
            CommandLineResult earlier = run("restore target --dir copy --to-time " + complete);
            assertThat(earlier.err())
                    .contains("erasures in partition " + partition + " may be missing");
            assertThat(earlier.exitCode()).isOne();
            delete("copy");
            CommandLineResult repair = run("repair --from target --dir live");
            assertThat(repair.out())
                    .contains("cannot use the backups")
                    .doesNotContain("also corrupt", "--accept-loss");
            assertThat(run("repair --from target --dir live --accept-loss --yes").err())
                    .contains("cannot use the backups");
            assertThat(
                            run(COMMAND.matcher(repair.out())
                                            .results()
                                            .findFirst()
                                            .orElseThrow()
                                            .group(1))
                                    .out())
                    .contains("restored backup");
            delete("live-restored");
            flip(victim);
            assertThat(run("repair --dir live --yes").exitCode()).isZero();
            try (Store store = new Store("live")) {
                assertThat(check("restore target --dir copy", store.backUp(""), lags)).isTrue();
            }
        }
    }
}
