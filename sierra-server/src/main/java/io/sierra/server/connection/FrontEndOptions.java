package io.sierra.server.connection;

import io.sierra.server.config.DefaultRespVersion;
import io.sierra.server.config.Settings;
import io.sierra.server.info.SlowLog;
import io.sierra.server.resp.RespLimits;
import java.net.InetSocketAddress;
import java.util.Set;

/**
 * The settings and resource limits for client connections.
 *
 * @param peerId the name of this node in the reply to HELLO
 */
public record FrontEndOptions(
        String peerId,
        Listener listener,
        RequestRules requests,
        BufferLimits buffers,
        ReadLimits reads,
        Settings.SlowLog slowLog,
        GroupLimits groups) {

    /** Large enough for libraries that send a pipeline of 50,000 appends before reading a reply. */
    private static final int OUTPUT_HIGH_BYTES = 16 << 20;

    private static final int OUTPUT_LOW_DIVISOR = 4;
    private static final int MAX_BLOCK_MILLIS = 3_600_000;
    private static final int DEFAULT_KEEPALIVE_SECONDS = 300;
    private static final int DEFAULT_SLOWER_THAN_MICROS = 100_000;
    private static final int DEFAULT_SLOW_LOG_LENGTH = 128;
    private static final int DEFAULT_MEMBER_TIMEOUT_MILLIS = 45_000;

    /** Two threads, so that one blocking disk read does not stall all subscriptions. */
    private static final int DEFAULT_SUBSCRIPTION_THREADS = 2;

    public FrontEndOptions {
        check("event loops", listener.eventLoops, 1, 1024);
        check("max connections", listener.maxConnections, 1, Integer.MAX_VALUE);
        check("keepalive seconds", listener.keepaliveSeconds, 0, Short.MAX_VALUE);
        check("max in flight", buffers.maxInFlight, 1, 1 << 20);
        check("max in flight bytes", buffers.maxInFlightBytes, 1, Long.MAX_VALUE);
        check("output high bytes", buffers.outputHighBytes, 1, 1 << 30);
        check("memory bytes", buffers.memoryBytes, 1, Long.MAX_VALUE);
        check("reader threads", reads.threads, 1, 1024);
        check("reader queue length", reads.queueLength, 1, 1 << 20);
        check("page bytes", reads.pageBytes, 1, 1 << 30);
        check("max block millis", reads.maxBlockMillis, 1, MAX_BLOCK_MILLIS);
        check("slow log length", slowLog.maxLength(), 0, SlowLog.MAX_LENGTH);
        check("member timeout millis", groups.memberTimeoutMillis, 0, Integer.MAX_VALUE);
        check("max deliveries", groups.maxDeliveries, 0, Integer.MAX_VALUE);
    }

    /**
     * The socket on which clients connect, and its network threads.
     *
     * @param address port 0 selects a free port
     * @param maxConnections further connections get an error and are closed
     * @param keepaliveSeconds idle time before TCP keepalive probes start; 0 disables them
     */
    public record Listener(
            InetSocketAddress address, int eventLoops, int maxConnections, int keepaliveSeconds) {}

    /**
     * How requests are parsed and validated.
     *
     * @param defaultProtocol the protocol version before HELLO
     * @param strictVersioning true if appends must state an expected version
     * @param idsLikeOptions stream ids that are accepted although they look like misspelt options
     * @param readsLocally true if each connection starts as after READONLY
     */
    public record RequestRules(
            DefaultRespVersion defaultProtocol,
            boolean strictVersioning,
            RespLimits respLimits,
            Set<String> idsLikeOptions,
            boolean readsLocally) {
        public RequestRules {
            idsLikeOptions = Set.copyOf(idsLikeOptions);
        }
    }

    /**
     * Memory limits.
     *
     * @param maxInFlight unanswered commands per connection at which reading from the socket pauses
     * @param maxInFlightBytes bytes of in-flight appends per connection at which reading pauses
     * @param outputHighBytes unsent reply bytes per connection at which reading pauses
     * @param memoryBytes total budget for partial requests, unsent replies and in-flight appends;
     *     beyond it, connections that need more memory are closed
     */
    public record BufferLimits(
            int maxInFlight, long maxInFlightBytes, int outputHighBytes, long memoryBytes) {
        /** Returns the unsent reply bytes at which reading resumes. */
        public int outputLowWatermarkBytes() {
            return outputHighBytes / OUTPUT_LOW_DIVISOR;
        }
    }

    /**
     * The reader threads, and the size and duration of one read.
     *
     * @param subscriptionThreads threads that read the log for subscriptions and long polls
     * @param queueLength maximum reads waiting for a reader thread; further reads are rejected
     * @param pageBytes maximum size of a scan page, which always has at least one event
     * @param maxBlockMillis maximum time for which EREAD and EPREAD block
     */
    public record ReadLimits(
            int threads,
            int subscriptionThreads,
            int queueLength,
            int pageBytes,
            int maxBlockMillis) {
        public static final int DEFAULT_QUEUE_LENGTH = 8192;
    }

    /**
     * When a consumer group reassigns or parks a delivery.
     *
     * @param memberTimeoutMillis idle time before a member's events are reassigned; 0 for never
     * @param maxDeliveries deliveries after which an entry is parked; 0 for never
     */
    public record GroupLimits(int memberTimeoutMillis, int maxDeliveries) {}

    /** Returns the defaults. Event loops and reader threads each number half the processors. */
    public static FrontEndOptions defaultsAt(InetSocketAddress clientAddress) {
        int half = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        return new FrontEndOptions(
                "sierra",
                new Listener(clientAddress, half, 10_000, DEFAULT_KEEPALIVE_SECONDS),
                new RequestRules(
                        DefaultRespVersion.AUTO,
                        false,
                        RespLimits.DEFAULT,
                        Set.of(),
                        /* readsLocally= */ false),
                new BufferLimits(4096, 64L << 20, OUTPUT_HIGH_BYTES, 256L << 20),
                new ReadLimits(
                        Math.max(2, half),
                        DEFAULT_SUBSCRIPTION_THREADS,
                        ReadLimits.DEFAULT_QUEUE_LENGTH,
                        1 << 20,
                        60_000),
                new Settings.SlowLog(DEFAULT_SLOWER_THAN_MICROS, DEFAULT_SLOW_LOG_LENGTH),
                new GroupLimits(DEFAULT_MEMBER_TIMEOUT_MILLIS, /* maxDeliveries= */ 0));
    }

    private static void check(String name, long value, long minValue, long maxValue) {
        if (value < minValue || value > maxValue) {
            throw new IllegalArgumentException(
                    name + " must be " + minValue + " to " + maxValue + ", not " + value);
        }
    }
}
