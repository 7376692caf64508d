package io.sierra.crash;

import io.sierra.client.EventTypes;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Transaction;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.crash.WorkerDeliveryJournal.LineType;
import io.sierra.protocol.version.ExpectedVersion;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs workers for all consumer groups of {@link ConsumerGroupScenario}, and exits on any failure.
 */
final class ConsumerGroupWorkerMain {
    private static final int PARALLEL = 2;

    /** Timeouts after which raw workers fail over, leaving the command's outcome unknown. */
    private static final int[] TIMEOUTS_MILLIS = {1_000, 15_000};

    /** One in this many handler calls fails, and one stalls until its event is claimed. */
    private static final int FAULT_ODDS = 100;

    private final WorkerDeliveryJournal journal;
    private final SplittableRandom random;

    /** The handler of each Java client thread, by thread id. */
    private final Map<Long, JournalingHandler> handlers = new ConcurrentHashMap<>();

    private ConsumerGroupWorkerMain(WorkerDeliveryJournal journal, long seed) {
        this.journal = journal;
        this.random = new SplittableRandom(seed);
    }

    /** Arguments: journal file, seed, stable consumer name prefix, node addresses. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((_, e) -> {
            System.getLogger("workers").log(System.Logger.Level.ERROR, "a worker has failed", e);
            Runtime.getRuntime().halt(1);
        });
        ConsumerGroupWorkerMain program =
                new ConsumerGroupWorkerMain(
                        new WorkerDeliveryJournal(Path.of(arguments[0])),
                        Long.parseLong(arguments[1]));
        String[] nodes = Arrays.copyOfRange(arguments, 3, arguments.length);
        program.startRaw(arguments[2], nodes);
        program.startTyped(nodes);
    }

    private void startRaw(String name, String[] nodes) {
        List<InetSocketAddress> addresses =
                Arrays.stream(nodes).map(ConsumerGroupWorkerMain::addressOf).toList();
        for (String group :
                List.of(ConsumerGroupScenario.PLAIN, ConsumerGroupScenario.TRANSACTIONS)) {
            for (int timeout : TIMEOUTS_MILLIS) {
                RawCommandWorker worker =
                        new RawCommandWorker(
                                name + "-" + group + "-" + timeout,
                                group,
                                new FailoverClient(addresses, random.split(), timeout),
                                journal,
                                random.split());
                Thread.ofPlatform()
                        .start(() -> {
                            try {
                                worker.run();
                            } catch (InterruptedException e) {
                                throw new IllegalStateException(e);
                            }
                        });
            }
        }
    }

    private static InetSocketAddress addressOf(String node) {
        int colon = node.lastIndexOf(':');
        return new InetSocketAddress(
                node.substring(0, colon), Integer.parseInt(node.substring(colon + 1)));
    }

    private void startTyped(String[] nodes) throws InterruptedException {
        TypedEvents<RawEvent> events = connect(nodes).store(EventTypes.raw());
        long seed = random.nextLong();
        for (String stream : ConsumerGroupScenario.STREAMS) {
            Subscription workers =
                    events.workers(ConsumerGroupScenario.TYPED).stream(stream)
                            .parallel(PARALLEL)
                            .maxDeliveries(Integer.MAX_VALUE)
                            .retryAfter(Duration.ofMillis(10))
                            .claimAfter(Duration.ofMillis(ConsumerGroupScenario.CLAIM_MILLIS))
                            .intoStreams((event, result) ->
                                    handlers.computeIfAbsent(
                                                    Thread.currentThread().threadId(),
                                                    thread -> new JournalingHandler(thread, seed))
                                            .handle(event, result));
            Thread.ofPlatform().start(workers::join);
        }
    }

    /** Connects as soon as a node is up. */
    private static SierraClient connect(String[] nodes) throws InterruptedException {
        while (true) {
            try {
                return SierraClient.builder().nodes(nodes).connect();
            } catch (UnavailableException _) {
                TimeUnit.MILLISECONDS.sleep(100);
            }
        }
    }

    /**
     * Handles events on one thread. The handler cannot observe commands, but relies on the worker
     * completing each acknowledgement before it requests the next event.
     */
    private final class JournalingHandler {
        private final String name;
        private final SplittableRandom choices;
        private @Nullable Recorded<RawEvent> done;

        JournalingHandler(long thread, long seed) {
            name = ProcessHandle.current().pid() + "-" + thread;
            choices = new SplittableRandom(seed + thread);
        }

        void handle(Recorded<RawEvent> event, Transaction<RawEvent> result)
                throws IOException, InterruptedException {
            if (done != null) {
                note(LineType.ACKNOWLEDGED, done);
                done = null;
            }
            note(LineType.GETS, event);
            int dice = choices.nextInt(FAULT_ODDS);
            if (dice == 0) {
                TimeUnit.MILLISECONDS.sleep(2L * ConsumerGroupScenario.CLAIM_MILLIS);
            }
            journal.asks(name);
            if (dice == 1) {
                throw new IOException("a handler fails on purpose");
            }
            result.append(
                    ConsumerGroupScenario.resultsOf(event.stream(), ConsumerGroupScenario.TYPED),
                    ExpectedVersion.any(),
                    new RawEvent(
                            name, Long.toString(event.version()).getBytes(StandardCharsets.UTF_8)));
            done = event;
        }

        private void note(LineType step, Recorded<RawEvent> event) {
            journal.note(step, name, event.stream(), ConsumerGroupScenario.TYPED, event.version());
        }
    }
}
