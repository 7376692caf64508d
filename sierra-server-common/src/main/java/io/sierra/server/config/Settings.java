package io.sierra.server.config;

import io.sierra.server.resp.RespLimits;
import io.sierra.server.tls.TlsFiles;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.agent.SyncPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of a server. {@link ConfigOptions} defines ranges and defaults, and {@code
 * config/sierra.toml} explains each setting.
 *
 * @param directory the data directory
 * @param admin the monitoring listener
 * @param cluster null for a single-node server
 * @param firesDeadlines false to keep due deadlines pending
 * @param zone the availability zone of this node; empty if not set
 */
public record Settings(
        Path directory,
        Access access,
        Admin admin,
        Append append,
        Bucket bucket,
        Cache cache,
        @Nullable Cluster cluster,
        Erase erase,
        Group group,
        Limits limits,
        LogFormat logFormat,
        Network network,
        Partition partition,
        Scrub scrub,
        Segment segment,
        SlowLog slowLog,
        Stream stream,
        Sync sync,
        Threads threads,
        @Nullable Tls tls,
        Archive archive,
        boolean firesDeadlines,
        String zone) {

    /**
     * Cold storage for old segments.
     *
     * @param directory null to move no segments
     * @param afterDays days from the sealing of a segment until it is moved
     * @param grace how long the local file is kept after its copy was verified
     */
    public record Archive(@Nullable Path directory, int afterDays, Duration grace) {}

    /**
     * The admin listener.
     *
     * @param address null if the listener is off
     * @param isChosen true if the address was set explicitly; otherwise the server starts without
     *     the listener when it cannot bind
     * @param names lower-case host names, besides {@code localhost}, under which browsers may open
     *     the console
     */
    public record Admin(@Nullable HostAndPort address, boolean isChosen, Set<String> names) {
        public Admin {
            names = Set.copyOf(names);
        }
    }

    /**
     * Client authentication and authorization.
     *
     * @param password the default user's password; null to leave it to the user accounts
     * @param usersFile the ACL file; null to keep the users in the store
     * @param isProtected true if remote clients need a password
     */
    public record Access(@Nullable String password, @Nullable Path usersFile, boolean isProtected) {
        /** Omits the password. */
        @Override
        public String toString() {
            return "Access[usersFile=%s, isProtected=%s]".formatted(usersFile, isProtected);
        }
    }

    /** With {@code strictVersioning}, every append must give an exact expected version. */
    public record Append(boolean strictVersioning) {}

    /**
     * The number of buckets, which is fixed for the lifetime of a data directory.
     *
     * @param isChosen true if the count was set explicitly; otherwise a clone adopts its donor's
     *     count
     */
    public record Bucket(int count, boolean isChosen) {}

    /**
     * Cache sizes.
     *
     * @param capacityBytes size of the cache of latest stream versions, which every append consults
     * @param readBytes size of the cache of recently read events
     * @param mappedFiles maximum number of segment and index files that are memory-mapped at a time
     */
    public record Cache(long capacityBytes, long readBytes, int mappedFiles) {}

    /**
     * Cluster membership and networking.
     *
     * @param nodeIndex this node's index, less than {@code nodeCount}
     * @param nodeCount at least 2
     * @param replicationFactor replicas per partition; 0 for the default
     * @param address where this node listens for other nodes; never a wildcard
     * @param peers the cluster addresses of the other nodes; may include this node
     * @param multicast true to discover nodes on the local network
     * @param keys the key file that all nodes share; null to trust the network
     * @param appendTimeoutMillis how long an append or a read may wait for a leader
     * @param moveBytesPerSecond rate limit for copying partitions to other nodes; 0 for automatic
     * @param clones true if this node, when it is empty, copies the files of another node
     * @param reads the mode in which each connection starts
     */
    public record Cluster(
            int nodeIndex,
            int nodeCount,
            int replicationFactor,
            HostAndPort address,
            List<HostAndPort> peers,
            boolean multicast,
            @Nullable Path keys,
            int appendTimeoutMillis,
            long moveBytesPerSecond,
            boolean clones,
            ReadMode reads) {
        public Cluster {
            peers = List.copyOf(peers);
        }
    }

    /**
     * Resource limits for clients.
     *
     * @param requests the size limits of one request
     * @param outputBufferBytes unread replies per connection
     * @param commandsInFlight unanswered commands per connection
     * @param bytesInFlight bytes of events being appended, per connection
     * @param memoryBytes total for all connections' partial requests, unread replies and events
     *     being appended
     * @param pageBytes maximum size of the events in one reply, which always has at least one event
     * @param maxBlockMillis maximum time that EREAD and EPREAD block
     */
    public record Limits(
            RespLimits requests,
            int maxConnections,
            long outputBufferBytes,
            int commandsInFlight,
            long bytesInFlight,
            long memoryBytes,
            long pageBytes,
            int maxBlockMillis) {}

    public enum LogFormat {
        /** One line of text per message, plus any stack trace. */
        TEXT,
        /** One JSON object per line. */
        JSON;
    }

    /**
     * The client listener.
     *
     * @param clientAddress the {@link Tls} address if there is no plain listener
     * @param keepaliveSeconds idle time before a TCP keepalive probe; 0 for no probes
     */
    public record Network(
            HostAndPort clientAddress, DefaultRespVersion defaultProtocol, int keepaliveSeconds) {}

    /**
     * The number of partitions, which is fixed for the lifetime of a data directory.
     *
     * @param isChosen true if the count was set explicitly; otherwise an empty node adopts its
     *     cluster's count
     */
    public record Partition(int count, boolean isChosen) {}

    /**
     * Deletion of events.
     *
     * @param delayMillis delay between a tombstone and the compaction that removes its events
     * @param isRetentionEnabled true to enable event expiry at startup, before any client uses it
     */
    public record Erase(int delayMillis, boolean isRetentionEnabled) {}

    /**
     * {@code EPSUB} consumer groups.
     *
     * @param memberTimeoutMillis how long a member may be silent before its events are reassigned;
     *     0 for no timeout
     */
    public record Group(int memberTimeoutMillis) {}

    /**
     * The background scrub, which rereads the segments to find corruption.
     *
     * @param bytesPerSecond the read rate limit; 0 disables the scrub
     * @param intervalHours the time from the end of one pass to the start of the next
     */
    public record Scrub(long bytesPerSecond, int intervalHours) {}

    /**
     * Segment files. Their size is fixed for the lifetime of a data directory.
     *
     * @param isChosen true if the size was set explicitly; see {@link Partition}
     * @param codec the compression of sealed segments, which may change at any start
     */
    public record Segment(long sizeBytes, boolean isChosen, SegmentCodec codec) {}

    /**
     * The slow log.
     *
     * @param slowerThanMicros minimum duration of a logged command; -1 disables the log
     * @param maxLength maximum number of logged commands
     */
    public record SlowLog(int slowerThanMicros, int maxLength) {}

    /**
     * Stream ids and {@code XREADGROUP} consumer groups.
     *
     * @param idsLikeOptions ids that are valid although they look like misspelt command options
     * @param maxDeliveries deliveries after which an entry is parked; 0 to never park
     */
    public record Stream(Set<String> idsLikeOptions, int maxDeliveries) {}

    /**
     * When data is synced to disk.
     *
     * @param intervalMillis time between two syncs with {@link SyncPolicy#INTERVAL}
     */
    public record Sync(SyncPolicy policy, int intervalMillis) {}

    /**
     * Thread pool sizes.
     *
     * @param subscribe threads that read the log for subscriptions, EREAD and EPREAD
     * @param write bucket writer threads; must divide the number of buckets
     */
    public record Threads(int eventLoops, int read, int subscribe, int write) {}

    /**
     * The TLS client listener.
     *
     * @param isOnly true if there is no plain listener
     */
    public record Tls(HostAndPort address, boolean isOnly, TlsFiles files) {}
}
