package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.EventBackup;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.testing.SystemTest;
import io.sierra.tools.remote.Credentials;
import io.sierra.tools.remote.RemoteBackupSource;
import io.sierra.tools.remote.RemoteServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests export, import and network backup of erased events and their tombstones. */
@SystemTest
final class ErasedEventsTransferTest {
    private static final String STREAM = "größe-\"1";

    @TempDir private Path directory;
    private RealServer server = new RealServer();

    ErasedEventsTransferTest() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    private void resetServer() throws IOException {
        server.close();
        server = new RealServer();
    }

    private CommandLineResult run(String command, Path file, String... options) {
        CommandLineResult run = attempt(command, file, options);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }

    private CommandLineResult attempt(String command, Path file, String... options) {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.add("--address=127.0.0.1:" + server.address().getPort());
        arguments.addAll(List.of(options));
        arguments.add(command.equals("export") ? "--output=" + file : file.toString());
        return CommandLineResult.of(directory, arguments.toArray(new String[0]));
    }

    private String ask(String... command) throws IOException {
        try (RespClient client = new RespClient(server.address())) {
            client.call("HELLO", "3");
            return client.callWithText(command);
        }
    }

    private Path store() throws IOException {
        Path file = directory.resolve("events.jsonl");
        Files.write(
                file,
                IntStream.range(0, 5)
                        .mapToObj(i ->
                                "{\"stream\":\"größe-\\\"1\",\"name\":\"Named\",\"payload\":\"Ann%d\"}"
                                        .formatted(i))
                        .toList());
        run("import", file);
        return file;
    }

    @Test
    void erasedEvent_isExportedWithOriginalName_andKeepsItsVersion() throws IOException {
        store();
        Path before = directory.resolve("before.jsonl");
        run("export", before);
        ask("EERASE", STREAM, "1", "2");
        Path after = directory.resolve("after.jsonl");
        run("export", after, "--stream", STREAM);
        assertThat(Files.readAllLines(after).get(1))
                .contains("\"name\":\"$erased\",\"erased\":\"Named\",\"timestamp\"")
                .doesNotContain("payload");
        assertThat(run("import", after).out()).contains("0 new, 5 already there, 0 failed");
        assertThat(run("import", before).out()).contains("0 new, 5 already there, 0 failed");

        resetServer();
        assertThat(run("import", after).out()).contains("5 new, 0 already there, 0 failed");
        assertThat(run("import", after).out()).contains("0 new, 5 already there, 0 failed");
        assertThat(ask("ESCAN", STREAM, "1", "2"))
                .contains("$erased")
                .doesNotContain("Ann1", "Ann2");
        assertThat(ask("ESCAN", STREAM, "3", "3")).contains("Ann3");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 5})
    void importedTombstone_isRejectedIfLostEventsWouldStayReadable(int surviving)
            throws IOException {
        store();
        Path old = directory.resolve("old.jsonl");
        run("export", old);
        resetServer();
        List<String> survivors = Files.readAllLines(old).subList(0, surviving);
        run("import", Files.write(directory.resolve("survivors.jsonl"), survivors));
        ask("EERASE", STREAM, "-", "+");
        Path tombstones = directory.resolve("erased.jsonl");
        run("export", tombstones, "--name", "StreamErased");
        resetServer();
        run("import", old);
        ask("EAPPEND", STREAM, "Returned");

        CommandLineResult run = attempt("import", tombstones, "--erase");

        if (surviving < 5) {
            assertThat(run.exitCode()).isOne();
            assertThat(run.err()).contains("EERASE", " %d 4 PARTITION_KEY".formatted(surviving));
            assertThat(ask("ESCAN", STREAM, "-", "+")).contains("Ann0", "Ann4");
            ask("EERASE", STREAM, "" + surviving, "4");
            run = attempt("import", tombstones, "--erase");
        }
        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(ask("ESCAN", STREAM, "-", "+")).doesNotContain("Ann");
        assertThat(ask("ESCAN", STREAM, "5", "5")).doesNotContain("$erased");
    }

    @Test
    void importedTombstones_applyOnlyWithEraseOption() throws IOException {
        store();
        Path old = directory.resolve("old.jsonl");
        run("export", old);
        ask("EERASE", STREAM, "-", "1");
        ask("EERASE", STREAM, "3", "+");
        Path tombstones = directory.resolve("erased.jsonl");
        run("export", tombstones, "--name", "StreamErased");
        assertThat(Files.readAllLines(tombstones)).hasSize(2);

        resetServer();
        Files.write(old, Files.readAllLines(old).subList(0, 4));
        run("import", old);
        CommandLineResult rejected = attempt("import", tombstones);
        assertThat(rejected.exitCode()).isOne();
        assertThat(rejected.err()).contains("--erase", "--keep-deleted");
        assertThat(run("import", tombstones, "--keep-deleted").out()).startsWith("0 events in ");
        assertThat(ask("ESCAN", STREAM, "-", "+")).contains("Ann0", "Ann1", "Ann2", "Ann3");

        for (int i = 0; i < 2; i++) {
            assertThat(run("import", tombstones, "--erase").out()).contains("0 failed, 3 erased");
            assertThat(ask("ESCAN", STREAM, "-", "+"))
                    .contains("Ann2")
                    .doesNotContain("Ann0", "Ann1", "Ann3");
        }
        Path again = directory.resolve("again.jsonl");
        run("export", again, "--name", "StreamErased");
        assertThat(Files.readAllLines(again)).as("once, however often").hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "2"})
    void importedTombstone_alsoErasesTheRequestedEventsThatWereTrimmed(String kept)
            throws IOException {
        store();
        run("backup", directory.resolve("target"));
        ask("ETRIM", STREAM, "KEEP", kept);
        ask("EERASE", STREAM, "1", "3");
        Path tombstones = directory.resolve("erased.jsonl");
        run("export", tombstones, "--name", "StreamErased");
        run("import", tombstones, "--erase");

        server.close();
        CommandLineResult.of(directory, "restore", "target", "--dir", "new");
        Path restored = directory.resolve("new");
        StoreMetadata meta = StoreMetadata.readIfPresent(restored).orElseThrow();
        server =
                RealServer.with(
                        StoreOptions.defaults()
                                .withPartitioning(meta.partitionCount(), meta.bucketCount())
                                .withSegmentSizeBytes(meta.segmentSizeBytes()),
                        restored);
        for (int i = 0; i < 2; i++) {
            assertThat(run("import", tombstones, "--erase").out()).contains("0 failed, 3 erased");
            assertThat(ask("ESCAN", STREAM, "-", "+"))
                    .contains("Ann0", "Ann4")
                    .doesNotContain("Ann1", "Ann2", "Ann3");
        }
    }

    @Test
    void importedTombstone_sparesTheEventsThatNowHaveTheTrimmedVersions() throws IOException {
        store();
        ask("ETRIM", STREAM, "KEEP", "2");
        ask("EERASE", STREAM, "-", "3");
        Path all = directory.resolve("all.jsonl");
        run("export", all);

        resetServer();
        run("import", all, "--erase", "--renumber");

        assertThat(ask("ESCAN", STREAM, "1", "1")).contains("Ann4");
    }

    /** Imports tombstones with the ids of the given streams' current events. */
    private void importErasures(String key, String versions, String... streams) throws IOException {
        Path file = directory.resolve("erased.jsonl");
        List<String> lines = new ArrayList<>();
        for (String stream : streams) {
            String line =
                    "{'stream':'$erased','name':'StreamErased','payload':{'stream':'%s','partition_key':'%s',%s,'first_sequence':0,'last_sequence':9},'metadata':{'event_ids':{%s}}}"
                            .formatted(stream, key, versions, idsOf(stream, key));
            lines.add(line.replace('\'', '"'));
        }
        Files.write(file, lines);
        run("import", file, "--erase");
    }

    private String idsOf(String stream, String key) throws IOException {
        return RespReply.parse(ask("ESCAN", stream, "-", "+", "PARTITION_KEY", key))
                .events()
                .stream()
                .map(event ->
                        "'%d':'%s'"
                                .formatted(
                                        event.get("stream_version").number(),
                                        event.get("event_id").text()))
                .collect(Collectors.joining(","));
    }

    private static String keyOf(String stream) {
        return StreamId.of(stream).defaultPartitionKey().toString();
    }

    @ParameterizedTest
    @ValueSource(strings = {"x", "x~"})
    void importedTombstone_erasesOnlyUnderItsKey(String stream) throws IOException {
        String other = keyOf(stream.equals("x") ? "tenant" : "x");
        ask("EAPPEND", stream, "Named", "Ann");
        ask("EAPPEND", stream, "Named", "Bea", "PARTITION_KEY", other);

        importErasures(keyOf(stream), "'first_version':0,'last_version':0", stream);

        assertThat(ask("ESCAN", stream, "-", "+", "PARTITION_KEY", keyOf(stream)))
                .doesNotContain("Ann");
        assertThat(ask("ESCAN", stream, "-", "+", "PARTITION_KEY", other)).contains("Bea");
    }

    @Test
    void importedTombstone_ofMissingEvents_isAccepted() throws IOException {
        importErasures(keyOf("x"), "'first_version':3,'last_version':4", "x");
    }

    /** Release 0.10.0 stored the tombstone of the snapshots last, or not at all. */
    @ParameterizedTest
    @CsvSource({"1, x x~", "0, x"})
    void importedTombstones_eraseATrimmedStreamWithSnapshots(int from, String streams)
            throws IOException {
        for (String stream : List.of("x", "x", "x~", "x~")) {
            ask("EAPPEND", stream, "Snapshot", "Ann", "PARTITION_KEY", keyOf("x"));
        }
        ask("ETRIM", "x", "KEEP", "1");
        ask("ETRIM", "x~", "KEEP", "1");

        importErasures(
                keyOf("x"),
                "'first_version':1,'last_version':1,'from_version':" + from,
                streams.split(" "));

        for (String stream : List.of("x", "x~")) {
            assertThat(ask("ESCAN", stream, "-", "+", "PARTITION_KEY", keyOf("x")))
                    .contains("$erased")
                    .doesNotContain("Ann");
        }
    }

    @Test
    void tombstoneThatEndsAtALostVersion_sparesTheNextEvent() throws IOException {
        ask("EAPPEND", STREAM, "Named", "PAYLOAD", "Ann0");
        ask("EAPPEND", STREAM, "Lost");
        ask("EERASE", STREAM, "0", "1");
        ask("EAPPEND", STREAM, "Named", "PAYLOAD", "Ann2");
        Path file = directory.resolve("all.jsonl");
        run("export", file);
        Files.write(
                file,
                Files.readAllLines(file).stream()
                        .filter(line -> !line.contains("\"Lost\""))
                        .toList());
        assertThat(Files.readAllLines(file)).hasSize(3);

        resetServer();
        for (int i = 0; i < 2; i++) {
            run("import", file, "--erase", "--renumber");
            assertThat(ask("ESCAN", STREAM, "1", "1")).contains("Ann2");
        }
    }

    /** Versions 0 to 4 had expired before the export; 1, 2, 4 and 5 had been erased. */
    @Test
    void tombstonesOfRenumberedStream_eraseOnlyTheOriginalEvents() throws IOException {
        String key = StreamId.of("größe").defaultPartitionKey().toString();
        String tombstone =
                "{'stream':'$erased','name':'%s','payload':{'stream':'größe','partition_key':'%s',"
                    + "'first_version':%d,'last_version':%d,'first_sequence':0,'last_sequence':9%s}}";
        List<String> lines = new ArrayList<>();
        IntStream.range(5, 9)
                .forEach(version ->
                        lines.add(
                                "{'stream':'größe','name':'Named','payload':'Ann%d','partition_key':'%s','stream_version':%1$d}"
                                        .formatted(version, key)));
        lines.add(tombstone.formatted("StreamErased", key, 1, 2, ""));
        lines.add(tombstone.formatted("StreamTrimmed", key, 0, 4, ",'all':false"));
        lines.add(tombstone.formatted("StreamErased", key, 4, 5, ""));
        lines.add(
                "{'stream':'$erased','name':'PrefixExpired','payload':{'prefix':'g','except':[],'first_sequence':0,'last_sequence':9}}");
        Path file = directory.resolve("trimmed.jsonl");
        Files.write(file, lines.stream().map(line -> line.replace('\'', '"')).toList());

        CommandLineResult run = run("import", file, "--erase", "--renumber");

        assertThat(run.out()).contains("4 new, 0 already there, 0 failed");
        assertThat(run.err())
                .contains("skipped 2 StreamTrimmed and PrefixExpired lines")
                .doesNotContain("clients had appended");
        assertThat(ask("ESCAN", "größe", "-", "+"))
                .contains("Ann6", "Ann7", "Ann8")
                .doesNotContain("Ann5");
    }

    @Test
    void networkBackup_omitsExpiredEvents_andKeepsLastVersion() throws IOException {
        store();
        ask("ETRIM", STREAM, "ALL");
        Path target = directory.resolve("target");
        run("backup", target);
        ask("EAPPEND", STREAM, "Named");
        ask("ETRIM", STREAM, "BEFORE", "6");
        run("backup", target);

        assertThat(CommandLineResult.of(directory, "restore", "target", "--dir", "new").err())
                .isEmpty();
        Path restored = directory.resolve("new");
        StoreMetadata meta = StoreMetadata.readIfPresent(restored).orElseThrow();
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(meta.partitionCount(), meta.bucketCount())
                        .withSegmentSizeBytes(meta.segmentSizeBytes());
        try (EventStore store = EventStore.open(restored, options)) {
            StreamId stream = StreamId.of(STREAM);
            assertThat(store.scanStream(stream, 0, Long.MAX_VALUE, 0, _ -> true)).isFalse();
            assertThat(store.streamVersion(stream)).isEqualTo(5);
            assertThat(
                            store.engine()
                                    .reader()
                                    .generationStartVersion(
                                            stream, store.partitionKeyOf(stream), Long.MAX_VALUE))
                    .isEqualTo(5);
        }
        assertThat(ask("ECUT", "GONE", "x", "0", "1"))
                .contains("partition must be a number from 0");
    }

    @Test
    void networkBackup_keepsFractionsOfAssignedTimes() throws IOException {
        ask("EAPPEND", STREAM, "Named");
        ask("EAPPEND", STREAM, "Named", "TIMESTAMP", "7");
        ask("EAPPEND", STREAM, "Named");
        run("backup", directory.resolve("target"));

        CommandLineResult.of(directory, "restore", "target", "--dir", "new");

        Path restored = directory.resolve("new");
        StoreMetadata meta = StoreMetadata.readIfPresent(restored).orElseThrow();
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(meta.partitionCount(), meta.bucketCount())
                        .withSegmentSizeBytes(meta.segmentSizeBytes());
        try (EventStore store = EventStore.open(restored, options)) {
            StreamId stream = StreamId.of(STREAM);
            List<Long> times = new ArrayList<>();
            store.scanStream(stream, 0, 2, 3, event -> times.add(event.timestampNanos()));
            long first = times.getFirst() % 1_000_000;
            long last = times.getLast() % 1_000_000;
            assertThat(List.of(first, last)).doesNotContain(0L);
            assertThat(times.get(1)).isEqualTo(7_000_000);
            String partition =
                    "" + options.partitioning().partitionOf(store.partitionKeyOf(stream));
            assertThat(ask("ECUT", "FRACTIONS", partition, "0", "9"))
                    .isEqualTo("*6\r\n:0\r\n:" + first + "\r\n:1\r\n:0\r\n:2\r\n:" + last + "\r\n");
            assertThat(ask("ECUT", "FRACTIONS", partition, "0", "0")).isEqualTo("*0\r\n");
        }
    }

    @Test
    void backupEndFetchedAgain_includesNewlyAppendedEvents() throws IOException {
        HostAndPort address = new HostAndPort("127.0.0.1", server.address().getPort());
        try (RemoteBackupSource source =
                new RemoteBackupSource(new RemoteServer(address, Credentials.NONE, null))) {
            store();
            ask("ETRIM", STREAM, "KEEP", "1");

            EventBackup.Cut later = source.takeNewCut();

            assertThat(later.ends()).containsOnlyOnce(6L);
            assertThat(later.features()).contains(FormatFeatures.EXPIRED);
        }
    }

    @Test
    void invalidTombstoneLine_isReported() throws IOException {
        Path file = directory.resolve("bad.jsonl");
        Files.writeString(file, "{\"stream\":\"$erased\",\"name\":\"StreamErased\"}");
        assertThat(run("import", file, "--erase", "--skip-bad").err())
                .contains("line 1: the payload does not specify which events to erase");
    }

    @Test
    void erasureAfterAnImport_includesTheReceipts_althoughTheTransactionsAreSplit()
            throws IOException {
        for (int version = 0; version < 2; version++) {
            String receipt =
                    "{\"result\":\"Street %d\",\"versions\":{\"ada:{shop}\":%d}}"
                            .formatted(version, version);
            try (RespClient client = new RespClient(server.address())) {
                client.call("MULTI");
                client.call("EAPPEND", "ada:{shop}", "Moved");
                client.call("EAPPEND", "moves:{shop}", "Counted");
                client.call("EAPPEND", "request:{shop}:" + version, "RequestCompleted", receipt);
                client.call("EXEC");
            }
        }
        Path file = directory.resolve("receipts.jsonl");
        run("export", file);
        resetServer();
        run("import", file);

        ask("EERASE", "ada:{shop}", "0", "0");

        assertThat(ask("EFEED")).contains("Street 1").doesNotContain("Street 0");
    }
}
