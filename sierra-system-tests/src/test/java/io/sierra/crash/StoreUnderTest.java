package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.crash.Attempt.Outcome;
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

/** A data directory, the servers that run on it in turn, its clients and their knowledge. */
final class StoreUnderTest implements AutoCloseable {
    private static final int WRITERS = 4;
    private static final int FOLLOWED_STREAMS = 5;

    private final Run run;
    private Path data;
    private final Path logFile;
    private final Map<String, String> settings = new HashMap<>();
    private final Ledger ledger = new Ledger();
    private final ErasedStreams erased;
    private final Checker checker;
    private final List<Writer> writers = new ArrayList<>();
    private final List<Follower> followers = new ArrayList<>();
    private final List<Thread> load = new ArrayList<>();
    private final ConcurrentLinkedQueue<RuntimeException> violations =
            new ConcurrentLinkedQueue<>();
    private String limits = "";
    private volatile boolean stopping;
    private boolean isErasing;

    /** Whether the checker has newer lengths of streams than the writers. */
    private boolean checked;

    private @Nullable ServerProcess server;

    /**
     * Prepares a new store.
     *
     * @param shape of the store
     */
    StoreUnderTest(Run run, Path data, Shape shape, Writer.Profile profile) {
        this.run = run;
        this.data = data;
        this.logFile = run.directory().resolve("server-" + data.getFileName() + ".log");
        settings.putAll(shape.settings());
        this.erased = new ErasedStreams(ledger, run.random().split());
        this.checker = new Checker(ledger, erased, shape.partitions(), run.random().split());
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new Writer("w" + i, ledger, profile, run.random().split()));
        }
        followers.add(Follower.ofPartitions());
    }

    /** Sizes with which a store is created. */
    record Shape(int segmentBytes, int buckets, int partitions) {
        static final Shape SMALL = new Shape(256 << 10, 2, 8);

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

    Ledger ledger() {
        return ledger;
    }

    Checker checker() {
        return checker;
    }

    /** Adds an environment variable for the next starts. */
    void set(String variable, String value) {
        settings.put(variable, value);
    }

    /** Has streams erased under load, and from the files soon after. */
    void erase(int delayMillis) {
        set("SIERRA_ERASE_DELAY_MS", Integer.toString(delayMillis));
        isErasing = true;
    }

    /** Waits until all that was erased has left the files, and stops the server. */
    void requireErased() throws IOException, InterruptedException {
        try (Connection connection = new Connection(server().address())) {
            erased.awaitEnd(connection);
        }
        terminate();
        erased.requireGone(data);
        run.count("erased streams", erased.count());
    }

    /** Sets shell commands to run before the next starts, such as {@code ulimit -n 99}. */
    void setLimits(String shellCommands) {
        limits = shellCommands;
    }

    /** The latest server. */
    ServerProcess server() {
        ServerProcess started = server;
        if (started == null) {
            throw new IllegalStateException("no server has been started");
        }
        return started;
    }

    /** Returns to a server that still runs. */
    void use(ServerProcess running) {
        server = running;
    }

    /** Starts a server without waiting for it. */
    ServerProcess launch() throws IOException {
        run.count("starts", 1);
        ServerProcess started = new ServerProcess(run.home(), data, limits, settings, logFile);
        server = started;
        return started;
    }

    /** Starts a server; fails if it does not become ready. */
    ServerProcess start() throws IOException, InterruptedException {
        ServerProcess started = launch();
        Violation.unless(
                started.awaitReady(),
                "the server did not start, it said\n  %s",
                String.join("\n  ", started.log()));
        followers.forEach(follower -> follower.follow(started.address()));
        return started;
    }

    /** Starts the writers, each on its own connection. */
    void startLoad() throws IOException {
        stopping = false;
        List<Attempt> absent = List.copyOf(ledger.with(Outcome.ABSENT));
        StreamModel lengths = checker.streamLengths();
        InetSocketAddress address = server().address();
        for (Writer writer : writers) {
            if (checked) {
                writer.resume(lengths);
            }
            boolean first = writer == writers.getFirst();
            List<Attempt> own =
                    absent.stream()
                            .filter(a -> writer.owns(a) || (first && Writer.isShared(a)))
                            .toList();
            run.count("retried", own.size());
            Connection connection = new Connection(address);
            load.add(Thread.ofPlatform().start(() -> write(writer, connection, own)));
        }
        if (isErasing) {
            Connection connection = new Connection(address);
            load.add(Thread.ofPlatform().start(() -> erase(connection)));
        }
        checked = false;
    }

    private void erase(Connection connection) {
        try (connection) {
            erased.run(connection, () -> stopping);
        } catch (IOException _) {
            // The server is gone, as this test intends.
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void write(Writer writer, Connection connection, List<Attempt> absent) {
        try (connection) {
            writer.run(connection, absent, () -> stopping);
        } catch (IOException _) {
            // The server is gone, as this test intends.
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            violations.add(e);
        }
    }

    /** Waits until the writers end, because of the server's end or {@link #stopLoad}. */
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

    /** Stops the writers after all replies. */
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
        stopLoad(); // a writer that has sent all it may would not notice the server's end
        run.count("kills", 1);
    }

    /** Sends SIGTERM, which must end the server with exit code 0. */
    void terminate() throws IOException, InterruptedException {
        int exitCode = server().terminate();
        stopLoad();
        Violation.unless(exitCode == 0, "exit code %d after SIGTERM", exitCode);
    }

    /** Checks everything; without {@code thoroughly} only some of the older events by id. */
    void check(boolean thoroughly) throws IOException, InterruptedException {
        check(thoroughly, Set.of());
    }

    /** Checks everything except partitions that must be out of service. */
    void check(boolean thoroughly, Set<Integer> outOfService)
            throws IOException, InterruptedException {
        checker.check(server().address(), thoroughly, outOfService);
        checked = true;
        if (outOfService.isEmpty()) {
            for (Follower follower : followers) {
                follower.check(checker.partitions());
            }
            if (followers.size() == 1) {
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

    /** Removes all subscribers, as they would end with the first partition that fails. */
    void withoutFollowers() {
        followers.forEach(Follower::close);
        followers.clear();
    }

    /** Continues in another directory, which has a copy of the data. */
    void moveTo(Path copy) {
        data = copy;
    }

    /** Partitions that are out of service according to INFO. */
    Set<Integer> outOfService(int partitionCount) throws IOException {
        Set<Integer> failed = new TreeSet<>();
        for (int partition = 0; partition < partitionCount; partition++) {
            if (info("partitions", "partition_" + partition).contains("state=failed")) {
                failed.add(partition);
            }
        }
        return failed;
    }

    /** Waits until more attempts are stored than now. */
    void awaitProgress(int timeoutSeconds) throws InterruptedException {
        int before = ledger.with(Outcome.STORED).size();
        Violation.unlessWithin(
                timeoutSeconds,
                () -> ledger.with(Outcome.STORED).size() > before,
                () -> "no append was acknowledged");
    }

    /** Starts subscribers late, so that they have older events to read. */
    private void followSomeStreams() {
        Map<String, UUID> chosen = new HashMap<>();
        ledger.streams().entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .limit(FOLLOWED_STREAMS)
                .forEach(stream -> chosen.put(stream.getKey(), stream.getValue()));
        if (!chosen.isEmpty()) {
            Follower follower = Follower.ofStreams(chosen);
            follower.follow(server().address());
            followers.add(follower);
        }
    }

    /** Value of a field of INFO, or an empty text. */
    String info(String section, String field) throws IOException {
        try (Connection connection = new Connection(server().address())) {
            RespValue reply = connection.call("INFO", section);
            return reply.toString()
                    .lines()
                    .filter(line -> line.startsWith(field + ":"))
                    .map(line -> line.substring(field.length() + 1))
                    .findFirst()
                    .orElse("");
        }
    }

    /** Waits for a writer's refusal whose text begins in one of these ways. */
    void awaitRefusal(int timeoutSeconds, String... beginnings) throws InterruptedException {
        Violation.unlessWithin(
                timeoutSeconds,
                () -> Stream.of(beginnings).anyMatch(this::wasRefused),
                () ->
                        "no append was refused with %s, but with %s"
                                .formatted(List.of(beginnings), refusals()));
    }

    /** Whether the last refusal of a writer begins with this text. */
    boolean wasRefused(String beginning) {
        return refusals().stream().anyMatch(refusal -> refusal.startsWith(beginning));
    }

    /** The last refusal of each writer that has had one. */
    List<String> refusals() {
        return writers.stream().map(Writer::lastRefusal).filter(Objects::nonNull).toList();
    }

    void forgetRefusals() {
        writers.forEach(Writer::forgetRefusal);
    }

    /** Fails if the log has messages that only a broken disk or program causes. */
    void requireQuietLog() {
        for (String line : server().log()) {
            Violation.unless(
                    !line.contains("ERROR") && !line.contains("Exception"),
                    "the server logged: %s",
                    line);
        }
    }

    /** Adds the clients' results to the summary. */
    void report() {
        run.count("acknowledged", ledger.events(Outcome.STORED));
    }

    @Override
    public void close() {
        followers.forEach(Follower::close);
        stopping = true;
        if (server != null) {
            server.close();
        }
    }
}
