package io.sierra.bench.load;

import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how throughput depends on store size, with random requests to servers that {@link
 * StoreSizeFillCommand} has filled. Requests are pipelined, so that network latency does not
 * dominate. The servers are measured in alternating order, so that a temporary slowdown of the
 * machine affects all of them.
 */
@Command(
        name = "size",
        description =
                "Requests/s of each kind of request, one line each: name, median for each store,"
                        + " and the median quotient of the last store and the first in one round.")
final class StoreSizeCommand implements Callable<Integer> {
    @Option(
            names = "--store",
            required = true,
            description = "PORT:EVENTS of a server, events as size-fill has printed. Repeatable.")
    List<String> stores = List.of();

    @Option(names = "--partitions", defaultValue = "32")
    int partitions;

    @Option(
            names = "--buckets",
            defaultValue = "1",
            description =
                    "The value given to size-fill. Appends are measured in the first, and the"
                            + " server is warmed up in the last, so that the first stays as it is.")
    int buckets;

    @Option(
            names = "--hold",
            description =
                    "Directory of files to keep in memory meanwhile: some systems take back what no"
                            + " program has mapped, however much memory is free. Repeatable.")
    List<Path> held = List.of();

    @Option(names = "--rounds", defaultValue = "15")
    int rounds;

    @Option(names = "--reads", defaultValue = "20000", description = "Of each kind and round.")
    int reads;

    @Option(names = "--appends", defaultValue = "10000", description = "Of each kind and round.")
    int appends;

    @Option(
            names = "--warm-up",
            defaultValue = "3",
            description =
                    "Rounds before those that count. Each block of an index is verified once.")
    int warmUp;

    @Option(
            names = "--warm-up-appends",
            defaultValue = "100000",
            description = "Of each kind, before appends are measured and after reads were.")
    int warmUpAppends;

    @Option(
            names = "--refused-appends",
            defaultValue = "1000000",
            description =
                    "Behind these: they read all that others read, and leave no events. Compilers"
                            + " work for longer than one thinks.")
    int refusedAppends;

    @Option(
            names = "--settle",
            defaultValue = "60",
            description = "Seconds behind these, for merges that they have made due.")
    int settleSeconds;

    @Option(
            names = "--in-flight",
            defaultValue = "256",
            description = "Requests under way; with 1 it is the time that a client waits for one.")
    int inFlight;

    @Option(
            names = "--only",
            defaultValue = "",
            description = "Only kinds whose names contain this, for a profile of one of them.")
    String only = "";

    private final SplittableRandom random = new SplittableRandom(42);

    /** Generates event ids. Unseeded, because ids from an earlier run would be deduplicated. */
    private final SplittableRandom newIds = new SplittableRandom();

    private final String payload = "x".repeat(100);
    private final String run = Long.toString(System.nanoTime(), 36);
    private long appended;

    /** The bucket that appends currently go to. */
    private int appendBucket;

    private long rejections;

    /** Creates one request for a store with the given number of events. */
    private interface Request {
        String[] next(long events);
    }

    private record Store(RespSocket server, long events) {}

    /**
     * The measured requests per second for one kind of request.
     *
     * @param medians the median for each store
     * @param lastToFirst median ratio of the last store's rate to the first store's within a round,
     *     which cancels out changes in machine speed
     */
    private record Rates(List<Double> medians, double lastToFirst) {
        static Rates of(List<double[]> rounds) {
            int last = rounds.getFirst().length - 1;
            return new Rates(
                    IntStream.rangeClosed(0, last)
                            .mapToObj(store -> median(rounds, round -> round[store]))
                            .toList(),
                    median(rounds, round -> round[last] / round[0]));
        }

        private static double median(List<double[]> rounds, ToDoubleFunction<double[]> value) {
            double[] sorted = rounds.stream().mapToDouble(value).sorted().toArray();
            int middle = sorted.length / 2;
            return sorted.length % 2 == 1
                    ? sorted[middle]
                    : (sorted[middle - 1] + sorted[middle]) / 2;
        }
    }

    @Override
    public Integer call() throws IOException {
        List<Store> connected = new ArrayList<>();
        try (PageCachePin _ = PageCachePin.of(held)) {
            for (String store : stores) {
                String[] parts = store.split(":", 2);
                RespSocket server = new RespSocket(Integer.parseInt(parts[0]));
                connected.add(new Store(server, Long.parseLong(parts[1])));
                server.call("HELLO", "3");
            }
            measure(connected);
        } finally {
            for (Store store : connected) {
                store.server().close();
            }
        }
        if (rejections > 0) {
            System.err.println(rejections + " requests were refused");
        }
        return 0;
    }

    /** Measures reads before appends, which make the stores larger. */
    private void measure(List<Store> connected) throws IOException {
        Map<String, Request> readRequests = new LinkedHashMap<>();
        readRequests.put("ESVER", this::version);
        readRequests.put("EGET of an old event", this::get);
        readRequests.put("EGET of an unknown id", this::getUnknown);
        readRequests.put("ESCAN, first page", this::scanStream);
        readRequests.put("EPSCAN from the middle", this::scanPartition);
        readRequests.keySet().removeIf(name -> !name.contains(only));
        for (int i = 0; i < warmUp; i++) {
            rates(connected, readRequests, reads, 1);
        }
        Map<String, Request> appendRequests = new LinkedHashMap<>();
        appendRequests.put("append to an existing stream", this::append);
        appendRequests.put("append to a new stream, empty", this::appendToNew);
        appendRequests.put("append with a new EVENT_ID", this::appendWithId);
        appendRequests.keySet().removeIf(name -> !name.contains(only));
        print(rates(connected, readRequests, reads, rounds));
        appendBucket = buckets - 1;
        rates(connected, appendRequests, warmUpAppends, 1);
        appendBucket = 0;
        if (!appendRequests.isEmpty()) {
            warmUpWithoutEvents(connected);
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(settleSeconds));
        }
        print(rates(connected, appendRequests, appends, rounds));
    }

    private void warmUpWithoutEvents(List<Store> connected) throws IOException {
        long rejected = rejections;
        rates(connected, Map.of("refused", this::appendRefused), refusedAppends, 1);
        rejections = rejected;
    }

    private String[] appendRefused(long events) {
        String id = new UUID(newIds.nextLong(), newIds.nextLong()).toString();
        return new String[] {
            "EAPPEND",
            streamToAppendTo(events),
            "OrderPaid",
            "EVENT_ID",
            id,
            "EXPECTED_VERSION",
            "1000000"
        };
    }

    private Map<String, Rates> rates(
            List<Store> connected, Map<String, Request> requests, int count, int roundCount)
            throws IOException {
        Map<String, Rates> all = new LinkedHashMap<>();
        for (Map.Entry<String, Request> request : requests.entrySet()) {
            List<double[]> measured = new ArrayList<>();
            for (int round = 0; round < roundCount; round++) {
                double[] rates = new double[connected.size()];
                for (int i = 0; i < rates.length; i++) {
                    int store = round % 2 == 0 ? i : rates.length - 1 - i;
                    rates[store] = run(connected.get(store), request.getValue(), count);
                }
                measured.add(rates);
            }
            all.put(request.getKey(), Rates.of(measured));
        }
        return all;
    }

    private static void print(Map<String, Rates> measured) {
        measured.forEach((name, rates) -> {
            StringBuilder line = new StringBuilder(name);
            rates.medians().forEach(rate -> line.append('|').append(Math.round(rate)));
            System.out.println(line.append("|%.2f".formatted(rates.lastToFirst())));
        });
    }

    /** Sends {@code count} requests, and returns the replies per second. */
    private double run(Store store, Request request, int count) throws IOException {
        RespSocket server = store.server();
        long start = System.nanoTime();
        int sent = 0;
        int answered = 0;
        while (answered < count) {
            while (sent < count && sent - answered < inFlight) {
                server.put(request.next(store.events()));
                sent++;
            }
            server.flush();
            // Read only half of the replies, so that the server never runs out of requests.
            int wanted = Math.min(Math.ceilDiv(inFlight, 2), sent - answered);
            for (int i = wanted; i > 0; i--, answered++) {
                if (server.next() == '-') {
                    rejections++;
                }
            }
        }
        return count / ((System.nanoTime() - start) / 1e9);
    }

    private String[] append(long events) {
        return new String[] {"EAPPEND", streamToAppendTo(events), "OrderPaid", "PAYLOAD", payload};
    }

    private String[] appendToNew(long events) {
        String stream;
        do {
            stream = "new-" + run + "-" + appended++;
        } while (!isToAppendTo(stream));
        return new String[] {
            "EAPPEND", stream, "OrderPlaced", "EXPECTED_VERSION", "empty", "PAYLOAD", payload
        };
    }

    private String[] appendWithId(long events) {
        String id = new UUID(newIds.nextLong(), newIds.nextLong()).toString();
        return new String[] {
            "EAPPEND", streamToAppendTo(events), "OrderPaid", "EVENT_ID", id, "PAYLOAD", payload
        };
    }

    private String[] version(long events) {
        return new String[] {"ESVER", anyStream(events)};
    }

    private String[] get(long events) {
        return new String[] {"EGET", BenchmarkDataset.eventId(random.nextLong(events)).toString()};
    }

    private String[] getUnknown(long events) {
        return new String[] {
            "EGET", BenchmarkDataset.eventId(events + random.nextLong(1L << 40)).toString()
        };
    }

    private String[] scanStream(long events) {
        return new String[] {"ESCAN", anyStream(events), "-", "+", "COUNT", "100"};
    }

    private String[] scanPartition(long events) {
        long inPartition = events / partitions;
        long from = inPartition / 4 + random.nextLong(Math.max(1, inPartition / 2));
        return new String[] {
            "EPSCAN",
            Integer.toString(random.nextInt(partitions)),
            Long.toString(from),
            "+",
            "COUNT",
            "10"
        };
    }

    private String anyStream(long events) {
        return BenchmarkDataset.streamName(random.nextLong(new BenchmarkDataset(events).streams()));
    }

    /** Name of a random stream in {@link #appendBucket}. */
    private String streamToAppendTo(long events) {
        String stream;
        do {
            stream = anyStream(events);
        } while (!isToAppendTo(stream));
        return stream;
    }

    private boolean isToAppendTo(String stream) {
        Partitioning partitioning = new Partitioning(partitions, buckets);
        int partition = partitioning.partitionOf(StreamId.of(stream).defaultPartitionKey());
        return partitioning.bucketOf(partition) == appendBucket;
    }
}
