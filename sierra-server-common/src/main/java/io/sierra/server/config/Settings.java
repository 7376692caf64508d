package io.sierra.server.config;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.agent.BucketAgents;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of a server. {@link ConfigOptions} defines ranges and defaults, and {@code
 * config/sierra.toml} explains each setting.
 *
 * <p>This record and its nested records are frozen, because a new component would break callers'
 * record patterns. New settings go into the internal {@code ServerConfig}.
 *
 * @param directory the data directory
 * @param admin the monitoring listener
 * @param cluster null for a single-node server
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
        Archive archive) {

    /** Creates settings without cold storage. */
    public Settings(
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
            @Nullable Tls tls) {
        this(
                directory,
                access,
                admin,
                append,
                bucket,
                cache,
                cluster,
                erase,
                group,
                limits,
                logFormat,
                network,
                partition,
                scrub,
                segment,
                slowLog,
                stream,
                sync,
                threads,
                tls,
                new Archive(/* directory= */ null, /* afterDays= */ 0));
    }

    /**
     * Cold storage for old segments.
     *
     * @param directory null to move no segments
     * @param afterDays days from the sealing of a segment until it is moved
     */
    public record Archive(@Nullable Path directory, int afterDays) {}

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

        /**
         * @deprecated Use the canonical constructor, with no names.
         */
        @Deprecated
        public Admin(@Nullable HostAndPort address, boolean isChosen) {
            this(address, isChosen, Set.of());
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

    /** The number of buckets, which is fixed for the lifetime of a data directory. */
    public record Bucket(int count) {}

    /**
     * Cache sizes.
     *
     * @param capacityBytes size of the cache of latest stream versions, which every append consults
     * @param mappedFiles maximum number of segment and index files that are memory-mapped at a time
     */
    public record Cache(long capacityBytes, int mappedFiles) {}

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
     * @param appendTimeoutMillis how long an append may wait for a leader
     * @param moveBytesPerSecond rate limit for copying partitions to other nodes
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
            long moveBytesPerSecond) {
        public Cluster {
            peers = List.copyOf(peers);
        }
    }

    /**
     * Resource limits for clients.
     *
     * @param maxBulkBytes maximum size of one argument
     * @param maxRequestBytes maximum total size of a command's arguments
     * @param maxArrayLength maximum number of arguments
     * @param maxInlineBytes maximum length of an inline (non-RESP) command
     * @param maxNesting maximum depth of nested arrays
     * @param outputBufferBytes unread replies per connection
     * @param commandsInFlight unanswered commands per connection
     * @param bytesInFlight bytes of events being appended, per connection
     * @param memoryBytes total for all connections' partial requests, unread replies and events
     *     being appended
     * @param pageBytes maximum size of the events in one reply, which always has at least one event
     * @param maxBlockMillis maximum time that EREAD and EPREAD block
     */
    public record Limits(
            long maxBulkBytes,
            long maxRequestBytes,
            int maxArrayLength,
            long maxInlineBytes,
            int maxNesting,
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

        /**
         * @deprecated Use {@link #name} in lower case.
         */
        @Deprecated
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The client listener.
     *
     * @param clientAddress the {@link Tls} address if there is no plain listener
     * @param keepaliveSeconds idle time before a TCP keepalive probe; 0 for no probes
     */
    public record Network(
            HostAndPort clientAddress, DefaultProtocol defaultProtocol, int keepaliveSeconds) {

        /**
         * @deprecated Use the canonical constructor. This one sets the keepalive time to 300
         *     seconds.
         */
        @Deprecated
        public Network(HostAndPort clientAddress, DefaultProtocol defaultProtocol) {
            this(clientAddress, defaultProtocol, /* keepaliveSeconds= */ 300);
        }
    }

    /** The protocol that a connection uses until it sends HELLO. */
    public enum DefaultProtocol {
        /** RESP2, but RESP3 for SierraDB's Rust client, which sends no HELLO. */
        AUTO("auto"),
        RESP2("2"),
        RESP3("3");

        private final String text;

        DefaultProtocol(String text) {
            this.text = text;
        }

        /** Returns the value as written in a configuration file. */
        public String text() {
            return text;
        }
    }

    /**
     * The number of partitions, which is fixed for the lifetime of a data directory.
     *
     * @param isChosen true if the count was set explicitly; otherwise an empty node adopts its
     *     cluster's count
     */
    public record Partition(int count, boolean isChosen) {

        /**
         * @deprecated Use the canonical constructor.
         */
        @Deprecated
        public Partition(int count) {
            this(count, /* isChosen= */ true);
        }
    }

    /**
     * Deletion of events.
     *
     * @param delayMillis delay between a tombstone and the compaction that removes its events
     * @param isRetentionEnabled true to enable event expiry at startup, before any client uses it
     */
    public record Erase(int delayMillis, boolean isRetentionEnabled) {
        /** Creates settings that enable event expiry only when a client first uses it. */
        public Erase(int delayMillis) {
            this(delayMillis, /* isRetentionEnabled= */ false);
        }
    }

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
     * The segment size, which is fixed for the lifetime of a data directory.
     *
     * @param isChosen true if the size was set explicitly; see {@link Partition}
     */
    public record Segment(long sizeBytes, boolean isChosen) {

        /**
         * @deprecated Use the canonical constructor.
         */
        @Deprecated
        public Segment(long sizeBytes) {
            this(sizeBytes, /* isChosen= */ true);
        }
    }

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
    public record Stream(Set<String> idsLikeOptions, int maxDeliveries) {
        /** Creates settings that never park entries. */
        public Stream(Set<String> idsLikeOptions) {
            this(idsLikeOptions, /* maxDeliveries= */ 0);
        }
    }

    /**
     * When data is synced to disk.
     *
     * @param intervalMillis time between two syncs with {@link
     *     io.sierra.storage.SyncPolicy#INTERVAL}
     */
    public record Sync(io.sierra.storage.SyncPolicy policy, int intervalMillis) {

        /**
         * @deprecated Use the canonical constructor.
         */
        @Deprecated
        public Sync(SyncPolicy policy, int intervalMillis) {
            this(io.sierra.storage.SyncPolicy.valueOf(policy.name()), intervalMillis);
        }
    }

    /**
     * Thread pool sizes.
     *
     * @param subscribe threads that read the log for subscriptions, EREAD and EPREAD
     * @param write bucket writer threads; must divide the number of buckets
     */
    public record Threads(int eventLoops, int read, int subscribe, int write) {

        /**
         * @deprecated Use {@link BucketAgents#sharing}.
         */
        @Deprecated
        public static int sharing(int buckets, int limit) {
            return BucketAgents.sharing(buckets, limit);
        }
    }

    /**
     * The TLS client listener.
     *
     * @param isOnly true if there is no plain listener
     * @param certificate the certificate file; a PKCS#12 file also holds the key
     * @param key the private key file; null if the key is in the certificate file
     * @param passwordFile file whose first line decrypts the key; null if the key is not encrypted
     * @param clientAuthorities CA certificates for verifying clients; null if clients need no
     *     certificate
     */
    public record Tls(
            HostAndPort address,
            boolean isOnly,
            Path certificate,
            @Nullable Path key,
            @Nullable Path passwordFile,
            @Nullable Path clientAuthorities) {}

    /**
     * @deprecated Use the canonical constructor. This one sets the group member timeout to 45
     *     seconds.
     */
    @Deprecated
    public Settings(
            Path directory,
            Access access,
            Admin admin,
            Append append,
            Bucket bucket,
            Cache cache,
            @Nullable Cluster cluster,
            Erase erase,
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
            @Nullable Tls tls) {
        this(
                directory,
                access,
                admin,
                append,
                bucket,
                cache,
                cluster,
                erase,
                new Group(/* memberTimeoutMillis= */ 45_000),
                limits,
                logFormat,
                network,
                partition,
                scrub,
                segment,
                slowLog,
                stream,
                sync,
                threads,
                tls);
    }

    /**
     * @deprecated Use the canonical constructor. This one also sets the default erase delay.
     */
    @Deprecated
    public Settings(
            Path directory,
            Access access,
            Admin admin,
            Append append,
            Bucket bucket,
            Cache cache,
            @Nullable Cluster cluster,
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
            @Nullable Tls tls) {
        this(
                directory,
                access,
                admin,
                append,
                bucket,
                cache,
                cluster,
                new Erase((int) StoreOptions.DEFAULT_ERASE_DELAY_MILLIS),
                limits,
                logFormat,
                network,
                partition,
                scrub,
                segment,
                slowLog,
                stream,
                sync,
                threads,
                tls);
    }

    /**
     * @deprecated Use the canonical constructor. This one describes a single node without a
     *     password, protected mode, an admin port or TLS.
     */
    @Deprecated
    public Settings(
            Path directory,
            Append append,
            Bucket bucket,
            Cache cache,
            Limits limits,
            Network network,
            Partition partition,
            Scrub scrub,
            Segment segment,
            Sync sync,
            Threads threads) {
        this(
                directory,
                new Access(/* password= */ null, /* usersFile= */ null, /* isProtected= */ false),
                new Admin(/* address= */ null, /* isChosen= */ false),
                append,
                bucket,
                cache,
                /* cluster= */ null,
                limits,
                LogFormat.TEXT,
                network,
                partition,
                scrub,
                segment,
                new SlowLog(/* slowerThanMicros= */ 100_000, /* maxLength= */ 128),
                new Stream(Set.of()),
                sync,
                threads,
                /* tls= */ null);
    }

    /**
     * @deprecated Use {@link io.sierra.storage.SyncPolicy}.
     */
    @Deprecated
    public enum SyncPolicy {
        ALWAYS,
        INTERVAL,
        OS;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
