package io.sierra.server.config;

import io.sierra.storage.StoreOptions;
import io.sierra.storage.agent.BucketAgents;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checked settings of a server. {@link Options} has ranges and defaults of all values, {@code
 * config/sierra.toml} their meanings.
 *
 * @param directory of the data
 * @param admin where the server can be monitored
 * @param cluster that the node belongs to; null if it is alone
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

    /** Settings without an archive. */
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
     * The place for old segments.
     *
     * @param directory null if none is moved
     * @param afterDays from the end of a segment until it is moved
     */
    public record Archive(@Nullable Path directory, int afterDays) {}

    /**
     * The admin port.
     *
     * @param address null if there is none
     * @param isChosen whether somebody has asked for this address; if not, the server does without
     *     when it cannot have it
     * @param names by which browsers may open the console, in lower case, besides {@code localhost}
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
     * Authorization of clients.
     *
     * @param password of the default user; null: none, or as the users say
     * @param usersFile file of the users; null: they are in the store
     * @param isProtected whether clients of other machines need a password
     */
    public record Access(@Nullable String password, @Nullable Path usersFile, boolean isProtected) {
        /** Omits the password. */
        @Override
        public String toString() {
            return "Access[usersFile=%s, isProtected=%s]".formatted(usersFile, isProtected);
        }
    }

    /**
     * Checks of appends.
     *
     * @param strictVersioning whether an append must name the exact version it expects
     */
    public record Append(boolean strictVersioning) {}

    /** Buckets. Fixed for the life of a data directory. */
    public record Bucket(int count) {}

    /**
     * Caches.
     *
     * @param capacityBytes for the ends of streams, which every append looks at
     * @param mappedFiles files of segments and indexes that are mapped at a time
     */
    public record Cache(long capacityBytes, int mappedFiles) {}

    /**
     * The nodes of a cluster and how they reach each other.
     *
     * @param nodeIndex of this one, less than {@code nodeCount}
     * @param nodeCount at least 2
     * @param replicationFactor copies of each partition; 0 for the usual number
     * @param address where this node listens for the others; never a wildcard
     * @param peers where they listen, this one among them or not
     * @param multicast whether nodes are looked for on the local network
     * @param keys file that all nodes have; null if they trust the network
     * @param appendTimeoutMillis how long an append may wait for a leader
     * @param moveBytesPerSecond what a node sends at most to others that get partitions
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
     * Limits for clients.
     *
     * @param maxBulkBytes longest argument
     * @param maxRequestBytes all arguments of one command together
     * @param maxArrayLength most arguments of one command
     * @param maxInlineBytes longest line that is not in RESP
     * @param maxNesting deepest array within arrays
     * @param outputBufferBytes per connection; replies to a client that does not read them
     * @param commandsInFlight per connection; commands that have no reply yet
     * @param bytesInFlight per connection; bytes of events that are being appended
     * @param memoryBytes all connections together; unfinished requests, unread replies and events
     *     that are being appended
     * @param pageBytes most bytes of events in one reply; at least one event is always given
     * @param maxBlockMillis longest time that EREAD and EPREAD wait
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

    /** Form of messages in the log. */
    public enum LogFormat {
        /** Lines of text: one for the message, and more for a stack trace. */
        TEXT,
        /** A JSON object in one line. */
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
     * Address and protocol for clients.
     *
     * @param clientAddress that of {@link Tls} if there is no other
     * @param keepaliveSeconds silence after which a client is asked whether it is still there; 0:
     *     never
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

    /** Protocol of a connection before its HELLO. */
    public enum DefaultProtocol {
        /** RESP2, but RESP3 for SierraDB's Rust client, which sends no HELLO. */
        AUTO("auto"),
        RESP2("2"),
        RESP3("3");

        private final String text;

        DefaultProtocol(String text) {
            this.text = text;
        }

        /** The word for it in a file. */
        public String text() {
            return text;
        }
    }

    /**
     * Partitions. Fixed for the life of a data directory.
     *
     * @param isChosen whether somebody has asked for this number; if not, an empty node takes that
     *     of its cluster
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
     * Erasing of events.
     *
     * @param delayMillis from an order until files are written again without the events
     * @param isRetentionEnabled whether the store lets events expire without a client's first
     *     command
     */
    public record Erase(int delayMillis, boolean isRetentionEnabled) {
        /** Settings that leave it to a client. */
        public Erase(int delayMillis) {
            this(delayMillis, /* isRetentionEnabled= */ false);
        }
    }

    /**
     * Groups of subscriptions.
     *
     * @param memberTimeoutMillis silence after which a member loses its events; 0: never
     */
    public record Group(int memberTimeoutMillis) {}

    /**
     * Scrubbing: sealed segments are read again to find corruption.
     *
     * @param bytesPerSecond most to read; 0 to read nothing
     * @param intervalHours from the end of one pass to the beginning of the next
     */
    public record Scrub(long bytesPerSecond, int intervalHours) {}

    /**
     * Segments. Fixed for the life of a data directory.
     *
     * @param isChosen as that of {@link Partition}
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
     * Commands that SLOWLOG keeps.
     *
     * @param slowerThanMicros their shortest duration; -1: none are kept
     * @param maxLength most commands to keep
     */
    public record SlowLog(int slowerThanMicros, int maxLength) {}

    /**
     * Names of streams, and their groups of workers.
     *
     * @param idsLikeOptions ids that are valid although they look like misspelt command options
     * @param maxDeliveries after which an entry of a group is set aside; 0: never
     */
    public record Stream(Set<String> idsLikeOptions, int maxDeliveries) {
        /** Settings with which no entry is set aside. */
        public Stream(Set<String> idsLikeOptions) {
            this(idsLikeOptions, /* maxDeliveries= */ 0);
        }
    }

    /**
     * Times at which data is forced to the disk.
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
     * Numbers of threads.
     *
     * @param subscribe readers of the log for subscriptions, EREAD and EPREAD
     * @param write bucket writers; divides the number of buckets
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
     * Entrance for clients by TLS.
     *
     * @param isOnly whether clients cannot connect otherwise
     * @param certificate file with the certificate, and in PKCS#12 the key
     * @param key file with the key; null if it is with the certificate
     * @param passwordFile file whose first line decrypts the key; null if it is not encrypted
     * @param clientAuthorities file with authorities for clients' certificates; null: none needed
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
