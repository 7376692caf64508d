package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.client.resp.RespValue;
import io.sierra.crash.AppendAttempt.Outcome;
import io.sierra.testing.ServerProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A single-node store: its directory, server process, clients and ledger of appends. */
final class StoreUnderTest implements AutoCloseable {
    private static final int WRITERS = 4;
    private static final int FOLLOWED_STREAMS = 5;

    private final ScenarioContext run;
    private Path data;
    private final Path logFile;
    private final Map<String, String> settings = new HashMap<>();
    private final AppendLedger ledger = new AppendLedger();
    private final ErasureTracker erased;
    private final StoreChecker checker;
    private final List<PipelinedWriter> writers = new ArrayList<>();
    private final List<ResumingSubscriber> subscribers = new ArrayList<>();
    private final List<Thread> load = new ArrayList<>();
    private final ConcurrentLinkedQueue<RuntimeException> violations =
            new ConcurrentLinkedQueue<>();
    private String limits = "";
    private volatile boolean stopping;
    private boolean isErasing;

    /** True if the checker's stream lengths are newer than the writers'. */
    private boolean checked;

    private @Nullable ServerProcess server;

    /** Prepares a new store, without starting a server. */
    StoreUnderTest(
            ScenarioContext run, Path data, StoreLayout shape, PipelinedWriter.Workload profile) {
        this.run = run;
        this.data = data;
        this.logFile = run.directory().resolve("server-" + data.getFileName() + ".log");
        settings.putAll(shape.settings());
        this.erased = new ErasureTracker(ledger, run.random().split());
        this.checker = new StoreChecker(ledger, erased, shape.partitions(), run.random().split());
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new PipelinedWriter("w" + i, ledger, profile, run.random().split()));
        }
        subscribers.add(ResumingSubscriber.ofPartitions());
    }

    /** The segment size, bucket count and partition count of a new store. */
    record StoreLayout(int segmentBytes, int buckets, int partitions) {
        static final StoreLayout SMALL = new StoreLayout(256 << 10, 2, 8);

        Map<String, String> settings() {
            return Map.of(
                    "SIERRA_SEGMENT_SIZE_BYTES",
                    Integer.toString(segmentBytes),
                    "SIERRA_BUCKET_COUNT",
                    Integer.toString(buckets),
                    "SIERRA_PARTITION_COUNT",
                    Integer.toString(partitions));
        }
    }

    Path data() {
        return data;
    }

    AppendLedger ledger() {
        return ledger;
    }

    StoreChecker checker() {
        return checker;
    }

    /** Adds an environment variable for the next starts. */
    void set(String variable, String value) {
        settings.put(variable, value);
    }

    /** Adds a client that erases streams under load, with compaction after {@code delayMillis}. */
    void erase(int delayMillis) {
        set("SIERRA_ERASE_DELAY_MS", Integer.toString(delayMillis));
        isErasing = true;
    }

    /** Waits for compaction, stops the server, and checks that no erased payload is on disk. */
    void requireErased() throws IOException, InterruptedException {
        try (ScenarioConnection connection = new ScenarioConnection(server().address())) {
            erased.awaitCompaction(connection);
        }
        terminate();
        erased.requireRemovedFromDisk(data);
        run.count("erased streams", erased.count());
    }

    /** Sets shell commands to run before the next starts, such as {@code ulimit -n 99}. */
    void setLimits(String shellCommands) {
        limits = shellCommands;
    }

    /** Returns the most recently started server. */
    ServerProcess server() {
        ServerProcess started = server;
        if (started == null) {
            throw new IllegalStateException("no server has been started");
        }
        return started;
    }

    /** Makes an earlier server, which is still running, the current server again. */
    void use(ServerProcess running) {
        server = running;
    }

    /** Starts a server without waiting for it. */
    ServerProcess launch() throws IOException {
        run.count("starts", 1);
        ServerProcess started =
                ScenarioServerLauncher.launch(
                        run.home(), data, limits, run.withCodec(settings), logFile);
        server = started;
        return started;
    }

    /** Starts a server; fails if it does not become ready. */
    ServerProcess start() throws IOException, InterruptedException {
        ServerProcess started = launch();
        require(
                started.awaitReady(),
                "the server did not start, it said\n  %s",
                String.join("\n  ", started.log()));
        subscribers.forEach(subscriber -> subscriber.follow(started.address()));
        return started;
    }

    /** Starts the writers, each on its own connection. */
    void startLoad() throws IOException {
        stopping = false;
        List<AppendAttempt> absent = List.copyOf(ledger.with(Outcome.ABSENT));
        StreamLengthModel lengths = checker.streamLengths();
        InetSocketAddress address = server().address();
        for (PipelinedWriter writer : writers) {
            if (checked) {
                writer.resume(lengths);
            }
            boolean first = writer == writers.getFirst();
            List<AppendAttempt> own =
                    absent.stream()
                            .filter(a -> writer.owns(a) || (first && PipelinedWriter.isShared(a)))
                            .toList();
            run.count("retried", own.size());
            ScenarioConnection connection = new ScenarioConnection(address);
            load.add(Thread.ofPlatform().start(() -> write(writer, connection, own)));
        }
        if (isErasing) {
            ScenarioConnection connection = new ScenarioConnection(address);
            load.add(Thread.ofPlatform().start(() -> erase(connection)));
        }
        checked = false;
    }

    private void erase(ScenarioConnection connection) {
        try (connection) {
            erased.run(connection, () -> stopping);
        } catch (IOException _) {
            // The scenario has stopped the server.
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void write(
            PipelinedWriter writer, ScenarioConnection connection, List<AppendAttempt> absent) {
        try (connection) {
            writer.run(connection, absent, () -> stopping);
        } catch (IOException _) {
            // The scenario has stopped the server.
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            violations.add(e);
        }
    }

    /** Waits for the writers to finish, after the server exited or {@link #stopLoad} was called. */
    void awaitLoadEnd() throws InterruptedException {
        for (Thread thread : load) {
            thread.join();
        }
        load.clear();
        RuntimeException violation = violations.poll();
        if (violation != null) {
            throw violation;
        }
    }

    /** Stops the writers once their outstanding replies have arrived. */
    void stopLoad() throws InterruptedException {
        stopping = true;
        awaitLoadEnd();
    }

    void loadFor(int millis) throws IOException, InterruptedException {
        startLoad();
        TimeUnit.MILLISECONDS.sleep(millis);
        stopLoad();
    }

    /** Sends SIGKILL, and stops the writers if there are any. */
    void kill() throws IOException, InterruptedException {
        server().kill();
        stopLoad(); // an idle writer would not notice that the server died
        run.count("kills", 1);
    }

    /** Sends SIGTERM, which must end the server with exit code 0. */
    void terminate() throws IOException, InterruptedException {
        int exitCode = server().terminate();
        stopLoad();
        require(exitCode == 0, "exit code %d after SIGTERM", exitCode);
    }

    /** Checks the whole store. Unless {@code thoroughly}, looks up only a sample of old ids. */
    void check(boolean thoroughly) throws IOException, InterruptedException {
        check(thoroughly, Set.of());
    }

    /** Checks the store, expecting the given partitions to be offline. */
    void check(boolean thoroughly, Set<Integer> offlinePartitions)
            throws IOException, InterruptedException {
        checker.check(server().address(), thoroughly, offlinePartitions);
        checked = true;
        if (offlinePartitions.isEmpty()) {
            for (ResumingSubscriber subscriber : subscribers) {
                subscriber.check(checker.partitions());
            }
            if (subscribers.size() == 1) {
                followSomeStreams();
            }
        }
        run.count("checks", 1);
    }

    /** Checks the readable data while writes are impossible. */
    void checkReads() throws IOException {
        checker.checkReads(server().address());
        run.count("checks", 1);
    }

    /** Closes all subscribers, which would otherwise fail when a partition goes offline. */
    void closeSubscribers() {
        subscribers.forEach(ResumingSubscriber::close);
        subscribers.clear();
    }

    void moveTo(Path copy) {
        data = copy;
    }

    /** Returns the partitions that INFO reports as offline. */
    Set<Integer> offlinePartitions(int partitionCount) throws IOException {
        Set<Integer> failed = new TreeSet<>();
        for (int partition = 0; partition < partitionCount; partition++) {
            if (info("partitions", "partition_" + partition).contains("state=failed")) {
                failed.add(partition);
            }
        }
        return failed;
    }

    /** Waits until at least one more append is acknowledged. */
    void awaitProgress(int timeoutSeconds) throws InterruptedException {
        int before = ledger.with(Outcome.STORED).size();
        requireWithin(
                timeoutSeconds,
                () -> ledger.with(Outcome.STORED).size() > before,
                () -> "no append was acknowledged");
    }

    /** Starts a stream subscriber late, so that it has history to catch up on. */
    private void followSomeStreams() {
        Map<String, UUID> chosen = new HashMap<>();
        ledger.streams().entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .limit(FOLLOWED_STREAMS)
                .forEach(stream -> chosen.put(stream.getKey(), stream.getValue()));
        if (!chosen.isEmpty()) {
            ResumingSubscriber subscriber = ResumingSubscriber.ofStreams(chosen);
            subscriber.follow(server().address());
            subscribers.add(subscriber);
        }
    }

    /** Returns the value of an INFO field, or an empty string. */
    String info(String section, String field) throws IOException {
        try (ScenarioConnection connection = new ScenarioConnection(server().address())) {
            RespValue reply = connection.call("INFO", section);
            return reply.toString()
                    .lines()
                    .filter(line -> line.startsWith(field + ":"))
                    .map(line -> line.substring(field.length() + 1))
                    .findFirst()
                    .orElse("");
        }
    }

    /** Waits until an append is rejected with an error that starts with one of the prefixes. */
    void awaitRejection(int timeoutSeconds, String... prefixes) throws InterruptedException {
        requireWithin(
                timeoutSeconds,
                () -> Stream.of(prefixes).anyMatch(this::wasRejected),
                () ->
                        "no append was rejected with %s; the errors were %s"
                                .formatted(List.of(prefixes), rejections()));
    }

    /** Returns true if some writer's latest error starts with the prefix. */
    boolean wasRejected(String prefix) {
        return rejections().stream().anyMatch(rejection -> rejection.startsWith(prefix));
    }

    /** Returns the latest error of each writer that has received one. */
    List<String> rejections() {
        return writers.stream()
                .map(PipelinedWriter::lastRejection)
                .filter(Objects::nonNull)
                .toList();
    }

    void clearRejections() {
        writers.forEach(PipelinedWriter::clearRejection);
    }

    /** Fails if the server has logged an error or an exception. */
    void requireQuietLog() {
        for (String line : server().log()) {
            require(
                    !line.contains("ERROR") && !line.contains("Exception"),
                    "the server logged: %s",
                    line);
        }
    }

    void report() {
        run.count("acknowledged", ledger.events(Outcome.STORED));
    }

    @Override
    public void close() {
        subscribers.forEach(ResumingSubscriber::close);
        stopping = true;
        if (server != null) {
            server.close();
            run.countCompressed(data);
        }
    }
}
