package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.erase.SnapshotStreamNaming;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A test fixture: a real server with small segments, and helpers that act as its application. The
 * state of a stream is the concatenation of its payloads.
 */
final class TransferServerFixture implements AutoCloseable {
    /** The time of the first event in a test. */
    static final long START_MILLIS = 1_700_000_000_000L;

    /** Added to a test timestamp, puts it after all tombstones, which use the real clock. */
    static final long CENTURY_MILLIS = Duration.ofDays(36_500).toMillis();

    private final Path directory;
    private final RealServer server;
    private final RespClient client;

    /** Starts a server that compacts immediately, or else keeps expired events for an hour. */
    TransferServerFixture(Path directory, boolean compacts) throws IOException {
        this(directory, compacts, /* partitions= */ 2);
    }

    TransferServerFixture(Path directory, boolean compacts, int partitions) throws IOException {
        this.directory = Files.createDirectories(directory);
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(partitions, 1)
                        .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
        server = RealServer.with(compacts ? options.withEraseDelayMillis(0) : options, directory);
        client = new RespClient(server.address());
        client.call("HELLO", "3");
    }

    InetSocketAddress address() {
        return server.address();
    }

    RespReply call(Object... command) throws IOException {
        String[] words = List.of(command).stream().map(Object::toString).toArray(String[]::new);
        RespReply reply = RespReply.parse(client.call(words));
        assertThat(reply.isError()).as("%s: %s", List.of(words), reply.text()).isFalse();
        return reply;
    }

    CommandLineResult importFrom(Object file, String... options) {
        return run("import", file.toString(), options);
    }

    /** Returns a field of each event of the feed, in the order of a replay. */
    List<String> feed(String field) throws IOException {
        return call("EFEED", "COUNT", 2_000).events().stream()
                .map(event -> event.get(field).text())
                .toList();
    }

    Path exportTo(Path file, String... options) {
        CommandLineResult run = run("export", "--output=" + file, options);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return file;
    }

    private CommandLineResult run(String command, String file, String... options) {
        List<String> arguments = new ArrayList<>(List.of(command, file));
        arguments.add("--address=127.0.0.1:" + server.address().getPort());
        arguments.addAll(List.of(options));
        return CommandLineResult.of(directory, arguments.toArray(String[]::new));
    }

    void append(String stream, String payload, long millis) throws IOException {
        call("EAPPEND", stream, "Added", "PAYLOAD", payload, "TIMESTAMP", millis);
    }

    /** Stores a snapshot of the current state, if the stream has events and a state. */
    void snapshot(String stream, long millis) throws IOException {
        String state = state(stream);
        if (state != null && !payloads(stream).isEmpty()) {
            snapshot(stream, lastVersion(stream), state, millis);
        }
    }

    void snapshot(String stream, long version, String state, long millis) throws IOException {
        String metadata = "{\"event_version\":\"1\",\"stream_version\":\"%d\"}".formatted(version);
        call(
                "EAPPEND",
                stream + "~",
                "Snapshot",
                "PARTITION_KEY",
                keyOf(stream),
                "PAYLOAD",
                state,
                "METADATA",
                metadata,
                "TIMESTAMP",
                millis);
    }

    /** Erases one event, after the snapshots, which a trimmed stream requires. */
    void erase(String stream, long version) throws IOException {
        call("EERASE", stream + "~", "-", "+", "PARTITION_KEY", keyOf(stream));
        call("EERASE", stream, version, version);
    }

    /** Waits until the server has forgotten the ids of expired events. */
    void awaitCompaction() throws IOException {
        long deadline = System.nanoTime() + Duration.ofSeconds(60).toNanos();
        while (call("EERASED").elements().getFirst().get("waiting").number() > 0) {
            assertThat(deadline - System.nanoTime()).as("time left for compaction").isPositive();
            LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
        }
    }

    /** Waits until new event ids have a later time than everything that is stored. */
    void awaitNextMillisecond() {
        for (long now = System.currentTimeMillis(); System.currentTimeMillis() == now; ) {
            LockSupport.parkNanos(Duration.ofMillis(1).toNanos());
        }
    }

    long lastVersion(String stream) throws IOException {
        RespReply last = call("ESLIFE", stream).get("last_version");
        return last.isNull() ? -1 : last.number();
    }

    /** Returns the payloads of the unexpired events, with an empty string for an erased event. */
    List<String> payloads(String stream) throws IOException {
        return payloadsOf(scan(stream, stream));
    }

    List<String> snapshots(String stream) throws IOException {
        return payloadsOf(scan(stream + "~", stream));
    }

    /** Reads the state as the Java client does; null if no snapshot covers the trimmed events. */
    @Nullable String state(String stream) throws IOException {
        long begins = call("ESLIFE", stream).get("begins").number();
        List<RespReply> events = scan(stream, stream);
        long first = lastVersion(stream) + 1 - events.size();
        long version = begins - 1;
        String state = "";
        List<RespReply> snapshots = scan(stream + "~", stream);
        if (!snapshots.isEmpty() && !snapshots.getLast().get("metadata").text().isEmpty()) {
            byte[] metadata =
                    snapshots.getLast().get("metadata").text().getBytes(StandardCharsets.UTF_8);
            long covered =
                    Objects.requireNonNull(SnapshotStreamNaming.parseHeader(metadata))
                            .coveredVersion();
            if (begins == 0 || covered >= begins) {
                version = covered;
                state = snapshots.getLast().get("payload").text();
            }
        }
        assertThat(version)
                .as("the version of the snapshot")
                .isLessThanOrEqualTo(lastVersion(stream));
        if (version < first - 1) {
            return null;
        }
        return state
                + String.join(
                        "", payloadsOf(events.subList((int) (version + 1 - first), events.size())));
    }

    private List<RespReply> scan(String stream, String owner) throws IOException {
        return call("ESCAN", stream, "-", "+", "PARTITION_KEY", keyOf(owner), "COUNT", 10_000)
                .events();
    }

    private static List<String> payloadsOf(List<RespReply> events) {
        return events.stream().map(event -> event.get("payload").text()).toList();
    }

    private static String keyOf(String stream) {
        return StreamId.of(stream).defaultPartitionKey().toString();
    }

    @Override
    public void close() throws IOException {
        client.close();
        server.close();
    }
}
