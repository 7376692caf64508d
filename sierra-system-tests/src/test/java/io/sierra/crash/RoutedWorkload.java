package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.client.EventQuery;
import io.sierra.client.EventTypes;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.cluster.status.ClusterStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Two Java clients that know only some nodes, and must find the leaders. One appends to a stream in
 * each partition, and the other reads. The cluster checks their replies with those of its own
 * clients.
 */
final class RoutedWorkload implements AutoCloseable {
    private static final String WRITER_NAME = "routed-writer";
    private static final String READER_NAME = "routed-reader";
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    private static final int READERS = 2;
    private static final int MAX_READ_PAUSE_MILLIS = 100;
    private static final int WAIT_TIMEOUT_SECONDS = 90;

    private final ClusterUnderTest cluster;
    private final SplittableRandom random;
    private final SierraClient writing;
    private final SierraClient reading;
    private final AtomicLong reads = new AtomicLong();

    /** By partition. */
    private final List<RoutedWriter> writers = new ArrayList<>();

    /**
     * Connects the clients, without starting the load.
     *
     * @param listed the nodes whose addresses the clients are given
     * @param hasHadOutageSince whether a node was down at any time since a {@link System#nanoTime}
     */
    RoutedWorkload(
            ClusterUnderTest cluster,
            List<ClusterNode> listed,
            LongPredicate hasHadOutageSince,
            SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.writing = connect(listed, WRITER_NAME);
        this.reading = connect(listed.reversed(), READER_NAME);
        TypedEvents<RawEvent> events = writing.store(EventTypes.raw());
        for (int partition = 0; partition < writing.partitions(); partition++) {
            String stream = streamIn(partition);
            writers.add(
                    new RoutedWriter(events, stream, cluster, hasHadOutageSince, random.split()));
        }
    }

    private static SierraClient connect(List<ClusterNode> listed, String name) {
        String[] addresses =
                listed.stream()
                        .map(node -> NodeLocation.text(node.address()))
                        .toArray(String[]::new);
        return SierraClient.builder().nodes(addresses).name(name).timeout(CALL_TIMEOUT).connect();
    }

    private String streamIn(int partition) {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> "routed-" + number)
                .filter(stream -> writing.partitionOf(stream) == partition)
                .findFirst()
                .orElseThrow();
    }

    /** Starts the writers and readers, which run until the cluster stops its load. */
    void start() {
        writers.forEach(cluster::addLoad);
        for (int i = 0; i < READERS; i++) {
            SplittableRandom choices = random.split();
            cluster.addLoad(isStopping -> read(isStopping, choices));
        }
    }

    private void read(BooleanSupplier isStopping, SplittableRandom choices)
            throws InterruptedException {
        TypedEvents<RawEvent> events = reading.store(EventTypes.raw());
        ClientReplyHistory history = cluster.replyHistory();
        String source = "read by the Java client";
        while (!isStopping.getAsBoolean()) {
            int partition = choices.nextInt(writers.size());
            long begin = System.nanoTime();
            try {
                if (choices.nextBoolean()) {
                    String stream = writers.get(partition).stream();
                    long version = latest(events.read(stream), Recorded::version);
                    history.observedLatest(stream, version, begin, source);
                } else {
                    long sequence = latest(events.readPartition(partition), Recorded::sequence);
                    history.observedLatestSequence(partition, sequence, begin, source);
                }
                reads.incrementAndGet();
            } catch (UnavailableException _) {
                // A read may fail during a fault, but must not be stale.
            }
            TimeUnit.MILLISECONDS.sleep(choices.nextInt(MAX_READ_PAUSE_MILLIS));
        }
    }

    private static long latest(
            EventQuery<RawEvent> query, ToLongFunction<Recorded<RawEvent>> position) {
        return query.backwards().limit(1).stream().mapToLong(position).findFirst().orElse(-1);
    }

    /** Waits until each writer has completed an append that it began after this call. */
    void awaitAppends() throws InterruptedException {
        for (int round = 0; round < 2; round++) { // the first may have been in flight
            List<Long> before = writers.stream().map(RoutedWriter::length).toList();
            for (int partition = 0; partition < writers.size(); partition++) {
                RoutedWriter writer = writers.get(partition);
                long known = before.get(partition);
                await(() -> writer.length() > known, "no append to " + writer.stream());
            }
        }
    }

    /** Waits until both clients are connected to every leader, including the unlisted leaders. */
    void awaitRoutes() throws InterruptedException {
        for (ClusterNode node : cluster.nodes()) {
            await(
                    () -> leadsNothing(node) || hasBothClients(node),
                    "no connection of both Java clients to the leader " + node);
        }
    }

    private boolean leadsNothing(ClusterNode node) {
        ClusterStatus status = cluster.status(node);
        return status != null
                && status.partitions().stream().noneMatch(p -> p.leader() == node.index());
    }

    private static boolean hasBothClients(ClusterNode node) {
        try (ScenarioConnection connection = new ScenarioConnection(node.address())) {
            String clients = connection.call("CLIENT", "LIST").toString();
            return clients.contains(WRITER_NAME) && clients.contains(READER_NAME);
        } catch (IOException _) {
            return false;
        }
    }

    private void await(BooleanSupplier condition, String failure) throws InterruptedException {
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> {
                    cluster.requireNoViolation(); // a client that has failed makes no progress
                    return condition.getAsBoolean();
                },
                () -> failure);
    }

    void report(ScenarioContext run) {
        run.count("routed appends", writers.stream().mapToLong(RoutedWriter::length).sum());
        run.count(
                "ordered pipelines",
                writers.stream().mapToLong(RoutedWriter::orderedPipelines).sum());
        run.count("routed reads", reads.get());
    }

    @Override
    public void close() {
        writing.close();
        reading.close();
    }
}
