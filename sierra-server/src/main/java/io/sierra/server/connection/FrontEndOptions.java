package io.sierra.server.connection;

import io.sierra.protocol.internal.Internal;
import io.sierra.server.info.SlowLog;
import io.sierra.server.resp.RespLimits;
import java.net.InetSocketAddress;
import java.util.Set;

/**
 * The settings and resource limits for client connections.
 *
 * <p>This record is frozen, because a new component would break callers' record patterns. New
 * settings go into the internal {@code ServerConfig}.
 *
 * @param clientAddress the listen address; port 0 selects a free port
 * @param eventLoops the number of network threads, at least 1
 * @param defaultProtocol the protocol version before HELLO
 * @param strictVersioning true if appends must state an expected version
 * @param respLimits the size limits of a request
 * @param maxConnections further connections get an error and are closed
 * @param maxInFlight unanswered commands per connection at which reading from the socket pauses
 * @param maxInFlightBytes bytes of in-flight appends per connection at which reading pauses
 * @param outputHighBytes unsent reply bytes per connection at which reading pauses
 * @param outputLowBytes unsent reply bytes at which reading resumes; below {@code outputHighBytes}
 * @param memoryBytes total budget for partial requests, unsent replies and in-flight appends;
 *     beyond it, connections that need more memory are closed
 * @param readerThreads the number of threads that read events, at least 1
 * @param readerQueueLength maximum reads waiting for a reader thread; further reads are rejected
 * @param pageBytes maximum size of a scan page, which always has at least one event
 * @param maxBlockMillis maximum time for which EREAD and EPREAD block
 * @param peerId the name of this node in the reply to HELLO
 * @param idsLikeOptions stream ids that are accepted although they look like misspelt options
 * @param keepaliveSeconds idle time before TCP keepalive probes start; 0 disables them
 * @param slowerThanMicros the inclusive threshold of {@code SLOWLOG}; negative disables the log
 * @param slowLogLength maximum number of slow log entries
 * @param memberTimeoutMillis idle time before a group member's events are reassigned; 0 for never
 * @param maxDeliveries deliveries after which a consumer group parks an entry; 0 for never
 */
public record FrontEndOptions(
        InetSocketAddress clientAddress,
        int eventLoops,
        DefaultProtocol defaultProtocol,
        boolean strictVersioning,
        RespLimits respLimits,
        int maxConnections,
        int maxInFlight,
        long maxInFlightBytes,
        int outputHighBytes,
        int outputLowBytes,
        long memoryBytes,
        int readerThreads,
        int readerQueueLength,
        int pageBytes,
        int maxBlockMillis,
        String peerId,
        Set<String> idsLikeOptions,
        int keepaliveSeconds,
        int slowerThanMicros,
        int slowLogLength,
        int memberTimeoutMillis,
        int maxDeliveries) {

    /** Large enough for libraries that send a pipeline of 50,000 appends before reading a reply. */
    private static final int OUTPUT_HIGH_BYTES = 16 << 20;

    private static final int OUTPUT_LOW_DIVISOR = 4;
    private static final int READER_QUEUE_LENGTH = 8192;
    private static final int MAX_BLOCK_MILLIS = 3_600_000;
    private static final int DEFAULT_KEEPALIVE_SECONDS = 300;
    private static final int DEFAULT_SLOWER_THAN_MICROS = 100_000;
    private static final int DEFAULT_SLOW_LOG_LENGTH = 128;
    private static final int DEFAULT_MEMBER_TIMEOUT_MILLIS = 45_000;

    public FrontEndOptions {
        check("event loops", eventLoops, 1, 1024);
        check("max connections", maxConnections, 1, Integer.MAX_VALUE);
        check("max in flight", maxInFlight, 1, 1 << 20);
        check("max in flight bytes", maxInFlightBytes, 1, Long.MAX_VALUE);
        check("output high bytes", outputHighBytes, 1, 1 << 30);
        check("output low bytes", outputLowBytes, 0, outputHighBytes - 1L);
        check("memory bytes", memoryBytes, 1, Long.MAX_VALUE);
        check("reader threads", readerThreads, 1, 1024);
        check("reader queue length", readerQueueLength, 1, 1 << 20);
        check("page bytes", pageBytes, 1, 1 << 30);
        check("max block millis", maxBlockMillis, 1, MAX_BLOCK_MILLIS);
        check("keepalive seconds", keepaliveSeconds, 0, Short.MAX_VALUE);
        check("slow log length", slowLogLength, 0, SlowLog.MAX_LENGTH);
        check("member timeout millis", memberTimeoutMillis, 0, Integer.MAX_VALUE);
        check("max deliveries", maxDeliveries, 0, Integer.MAX_VALUE);
        idsLikeOptions = Set.copyOf(idsLikeOptions);
    }

    /** Creates options with which consumer groups never park an entry. */
    public FrontEndOptions(
            InetSocketAddress clientAddress,
            int eventLoops,
            DefaultProtocol defaultProtocol,
            boolean strictVersioning,
            RespLimits respLimits,
            int maxConnections,
            int maxInFlight,
            long maxInFlightBytes,
            int outputHighBytes,
            int outputLowBytes,
            long memoryBytes,
            int readerThreads,
            int readerQueueLength,
            int pageBytes,
            int maxBlockMillis,
            String peerId,
            Set<String> idsLikeOptions,
            int keepaliveSeconds,
            int slowerThanMicros,
            int slowLogLength,
            int memberTimeoutMillis) {
        this(
                clientAddress,
                eventLoops,
                defaultProtocol,
                strictVersioning,
                respLimits,
                maxConnections,
                maxInFlight,
                maxInFlightBytes,
                outputHighBytes,
                outputLowBytes,
                memoryBytes,
                readerThreads,
                readerQueueLength,
                pageBytes,
                maxBlockMillis,
                peerId,
                idsLikeOptions,
                keepaliveSeconds,
                slowerThanMicros,
                slowLogLength,
                memberTimeoutMillis,
                /* maxDeliveries= */ 0);
    }

    /** Creates options with the default timeout for consumer group members. */
    public FrontEndOptions(
            InetSocketAddress clientAddress,
            int eventLoops,
            DefaultProtocol defaultProtocol,
            boolean strictVersioning,
            RespLimits respLimits,
            int maxConnections,
            int maxInFlight,
            long maxInFlightBytes,
            int outputHighBytes,
            int outputLowBytes,
            long memoryBytes,
            int readerThreads,
            int readerQueueLength,
            int pageBytes,
            int maxBlockMillis,
            String peerId,
            Set<String> idsLikeOptions,
            int keepaliveSeconds,
            int slowerThanMicros,
            int slowLogLength) {
        this(
                clientAddress,
                eventLoops,
                defaultProtocol,
                strictVersioning,
                respLimits,
                maxConnections,
                maxInFlight,
                maxInFlightBytes,
                outputHighBytes,
                outputLowBytes,
                memoryBytes,
                readerThreads,
                readerQueueLength,
                pageBytes,
                maxBlockMillis,
                peerId,
                idsLikeOptions,
                keepaliveSeconds,
                slowerThanMicros,
                slowLogLength,
                DEFAULT_MEMBER_TIMEOUT_MILLIS);
    }

    /** Creates options with defaults for all components after {@code peerId}. */
    public FrontEndOptions(
            InetSocketAddress clientAddress,
            int eventLoops,
            DefaultProtocol defaultProtocol,
            boolean strictVersioning,
            RespLimits respLimits,
            int maxConnections,
            int maxInFlight,
            long maxInFlightBytes,
            int outputHighBytes,
            int outputLowBytes,
            long memoryBytes,
            int readerThreads,
            int readerQueueLength,
            int pageBytes,
            int maxBlockMillis,
            String peerId) {
        this(
                clientAddress,
                eventLoops,
                defaultProtocol,
                strictVersioning,
                respLimits,
                maxConnections,
                maxInFlight,
                maxInFlightBytes,
                outputHighBytes,
                outputLowBytes,
                memoryBytes,
                readerThreads,
                readerQueueLength,
                pageBytes,
                maxBlockMillis,
                peerId,
                Set.of(),
                DEFAULT_KEEPALIVE_SECONDS,
                DEFAULT_SLOWER_THAN_MICROS,
                DEFAULT_SLOW_LOG_LENGTH,
                DEFAULT_MEMBER_TIMEOUT_MILLIS);
    }

    /** The socket on which clients connect, and its network threads. */
    @Internal
    public record Listener(
            InetSocketAddress address, int eventLoops, int maxConnections, int keepaliveSeconds) {}

    /** How requests are parsed and validated. */
    @Internal
    public record RequestRules(
            DefaultProtocol defaultProtocol,
            boolean strictVersioning,
            RespLimits respLimits,
            Set<String> idsLikeOptions) {}

    /** Memory limits. Reading pauses at {@code outputBytes}, and resumes at a quarter of that. */
    @Internal
    public record BufferLimits(
            int maxInFlight, long maxInFlightBytes, int outputBytes, long memoryBytes) {}

    /** The reader threads, and the size and duration of one read. */
    @Internal
    public record ReadLimits(int threads, int pageBytes, int maxBlockMillis) {}

    /** The threshold and the length of {@code SLOWLOG}. */
    @Internal
    public record SlowLogLimits(int slowerThanMicros, int length) {}

    /** When a consumer group reassigns or parks a delivery. */
    @Internal
    public record GroupLimits(int memberTimeoutMillis, int maxDeliveries) {}

    /** Creates options from groups of related settings. */
    @Internal
    public static FrontEndOptions of(
            String peerId,
            Listener listener,
            RequestRules requests,
            BufferLimits buffers,
            ReadLimits reads,
            SlowLogLimits slowLog,
            GroupLimits groups) {
        return new FrontEndOptions(
                listener.address,
                listener.eventLoops,
                requests.defaultProtocol,
                requests.strictVersioning,
                requests.respLimits,
                listener.maxConnections,
                buffers.maxInFlight,
                buffers.maxInFlightBytes,
                buffers.outputBytes,
                buffers.outputBytes / OUTPUT_LOW_DIVISOR,
                buffers.memoryBytes,
                reads.threads,
                READER_QUEUE_LENGTH,
                reads.pageBytes,
                reads.maxBlockMillis,
                peerId,
                requests.idsLikeOptions,
                listener.keepaliveSeconds,
                slowLog.slowerThanMicros,
                slowLog.length,
                groups.memberTimeoutMillis,
                groups.maxDeliveries);
    }

    /** Returns the defaults. Event loops and reader threads each number half the processors. */
    public static FrontEndOptions defaultsAt(InetSocketAddress clientAddress) {
        int half = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        return new FrontEndOptions(
                clientAddress,
                half,
                DefaultProtocol.AUTO,
                false,
                RespLimits.DEFAULT,
                10_000,
                4096,
                64L << 20,
                OUTPUT_HIGH_BYTES,
                OUTPUT_HIGH_BYTES / OUTPUT_LOW_DIVISOR,
                256L << 20,
                Math.max(2, half),
                READER_QUEUE_LENGTH,
                1 << 20,
                60_000,
                "sierra");
    }

    private static void check(String name, long value, long minValue, long maxValue) {
        if (value < minValue || value > maxValue) {
            throw new IllegalArgumentException(
                    name + " must be " + minValue + " to " + maxValue + ", not " + value);
        }
    }
}
