package io.sierra.bench.load;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how fast a consumer group reads and acknowledges a new stream. Works with Redis too. */
@Command(name = "workers", description = "XREADGROUP and XACK; prints entries/s.")
final class ConsumerGroupCommand implements Callable<Integer> {
    private static final int PIPELINE = 1000;
    private static final String GROUP = "workers";
    private static final String PAYLOAD = "x".repeat(128);

    @Option(names = "--port", required = true)
    int port;

    @Option(names = "--stream", required = true, description = "One that does not exist yet.")
    String stream = "";

    @Option(names = "--entries", required = true)
    int entries;

    @Option(names = "--workers", defaultValue = "50")
    int workers;

    @Option(names = "--count", defaultValue = "1", description = "Entries of each read.")
    int count;

    @Override
    public Integer call() throws Exception {
        fill();
        long start = System.nanoTime();
        long done = 0;
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Callable<Long>> all = Collections.nCopies(workers, this::work);
            for (Future<Long> worker : threads.invokeAll(all)) {
                done += worker.get();
            }
        }
        double seconds = (System.nanoTime() - start) / 1e9;
        if (done != entries) {
            throw new IOException("the workers got " + done + " entries, not " + entries);
        }
        System.out.printf("%.0f%n", entries / seconds);
        return 0;
    }

    private void fill() throws IOException {
        try (RespSocket server = new RespSocket(port)) {
            for (int left = entries; left > 0; left -= PIPELINE) {
                int part = Math.min(left, PIPELINE);
                for (int i = 0; i < part; i++) {
                    server.put("XADD", stream, "*", "n", "UserCreated", "p", PAYLOAD);
                }
                server.flush();
                for (int i = 0; i < part; i++) {
                    server.nextReply();
                }
            }
            server.call("XGROUP", "CREATE", stream, GROUP, "0");
        }
    }

    /** Consumes entries until none is left, and returns how many this worker processed. */
    private long work() throws IOException {
        String name = "worker-" + Thread.currentThread().threadId();
        long done = 0;
        try (RespSocket server = new RespSocket(port)) {
            for (List<String> ids = read(server, name); !ids.isEmpty(); ids = read(server, name)) {
                List<String> acknowledgement = new ArrayList<>(List.of("XACK", stream, GROUP));
                acknowledgement.addAll(ids);
                server.call(acknowledgement.toArray(String[]::new));
                done += ids.size();
            }
        }
        return done;
    }

    private List<String> read(RespSocket server, String name) throws IOException {
        server.put("XREADGROUP", "GROUP", GROUP, name, "COUNT", "" + count, "STREAMS", stream, ">");
        server.flush();
        return server.nextEntryIds();
    }
}
