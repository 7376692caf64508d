package io.sierra.cluster.membership;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.storage.Features;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The handshake in which a node describes itself, sent on connection and after each change.
 *
 * @param incarnation identifies the node's disk
 * @param clusterId null if the node has not joined a cluster
 * @param isEmpty whether the node's store is empty
 * @param layout settings that must match on all nodes
 * @param wanted the node's target node count and replication factor
 * @param size the last agreed cluster size known to the node
 * @param resize the last resize request known to the node, which determines {@code wanted}
 * @param startedAtMillis process start time, since the Unix epoch
 * @param address address for other nodes
 * @param clientAddress address for clients
 * @param tlsAddress TLS address for clients; empty if none is announced
 * @param version server version, for display
 */
public record Hello(
        long incarnation,
        @Nullable UUID clusterId,
        boolean isEmpty,
        Layout layout,
        Wanted wanted,
        ClusterSize size,
        Resize resize,
        long startedAtMillis,
        Room room,
        String address,
        String clientAddress,
        String tlsAddress,
        String version,
        Protocol protocol,
        Knowledge knowledge) {
    private static final UUID NONE = new UUID(0, 0);
    private static final String SEPARATOR = " ";

    /** The storage settings that must match on all nodes. */
    public record Layout(int partitionCount, long segmentSizeBytes) {
        /** Describes the settings that differ from {@code other}, with both values. */
        String differenceFrom(Layout other) {
            return Stream.of(
                            difference("partition.count", partitionCount, other.partitionCount),
                            difference(
                                    "segment.size_bytes", segmentSizeBytes, other.segmentSizeBytes))
                    .filter(text -> !text.isEmpty())
                    .collect(Collectors.joining(" and its "));
        }

        private static String difference(String setting, long value, long other) {
            return value == other ? "" : "%s is %d instead of %d".formatted(setting, value, other);
        }
    }

    /**
     * The store {@link Features} that a node supports and uses.
     *
     * @param known features that the node's release supports
     * @param needed features enabled in its store; empty while that is empty and in no cluster
     * @param proposed enabled features that not all voters have confirmed; see {@link
     *     FeatureAgreement}
     */
    public record Knowledge(Set<String> known, Set<String> needed, Set<String> proposed) {
        /** Assumed for older releases, which do not report features. */
        static final Knowledge UNREPORTED = new Knowledge(Features.UNLISTED, Set.of());

        /** Creates a value without proposed features. */
        public Knowledge(Set<String> known, Set<String> needed) {
            this(known, needed, Set.of());
        }

        /** Returns the features that records may already use, which every node must support. */
        public Set<String> agreed() {
            Set<String> agreed = new TreeSet<>(needed);
            agreed.removeAll(proposed);
            return agreed;
        }
    }

    /**
     * The disk space of a node.
     *
     * @param totalBytes disk capacity; 0 if unknown
     * @param isFull whether the node rejects appends for lack of disk space
     */
    public record Room(long usableBytes, long totalBytes, boolean isFull) {
        private static final int MAX_USED_PERCENT = 85;

        /** Creates a value for a disk that is not full. */
        public Room(long usableBytes, long totalBytes) {
            this(usableBytes, totalBytes, /* isFull= */ false);
        }

        /** Returns true if the disk is over 85% full, so that new replicas should go elsewhere. */
        public boolean isScarce() {
            return totalBytes - usableBytes > totalBytes / 100 * MAX_USED_PERCENT;
        }

        /**
         * @deprecated Use {@code new Room(0, 0)}.
         */
        @Deprecated public static final Room UNKNOWN = new Room(0, 0);
    }

    public Release release() {
        return new Release(version, protocol.newest());
    }

    /** Returns true if a change from the previous handshake (null if none) may move partitions. */
    public boolean changesTargets(@Nullable Hello before) {
        return before == null
                || incarnation != before.incarnation
                || !Objects.equals(clusterId, before.clusterId)
                || !layout.equals(before.layout)
                || room.isScarce() != before.room.isScarce();
    }

    /**
     * Encodes the handshake. Newer fields come last, where older releases ignore them, so all
     * releases can read each other's version and protocol range.
     *
     * <p>Protocol version 1 expects the counts that it was started with. Those are also the agreed
     * counts while any node runs that version.
     */
    public byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        UUID cluster = clusterId == null ? NONE : clusterId;
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeLong(incarnation);
            out.writeLong(cluster.getMostSignificantBits());
            out.writeLong(cluster.getLeastSignificantBits());
            out.writeBoolean(isEmpty);
            out.writeInt(size.isAgreed() ? size.nodeCount() : wanted.nodeCount());
            out.writeInt(size.isAgreed() ? size.replicationFactor() : wanted.replicationFactor());
            out.writeInt(layout.partitionCount);
            out.writeLong(layout.segmentSizeBytes);
            out.writeLong(startedAtMillis);
            out.writeLong(room.usableBytes);
            out.writeUTF(address);
            out.writeUTF(clientAddress);
            out.writeUTF(version);
            out.writeInt(wanted.nodeCount());
            out.writeInt(wanted.replicationFactor());
            out.writeLong(size.number());
            out.writeLong(room.totalBytes);
            out.writeInt(protocol.newest());
            out.writeInt(protocol.oldest());
            out.writeLong(resize.number());
            out.writeUTF(String.join(SEPARATOR, knowledge.known));
            out.writeUTF(String.join(SEPARATOR, knowledge.needed));
            out.writeBoolean(room.isFull);
            out.writeUTF(String.join(SEPARATOR, knowledge.proposed));
            out.writeUTF(tlsAddress);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen with an in-memory stream
        }
        return bytes.toByteArray();
    }

    /** Decodes the output of {@link #encode}; throws if the bytes are malformed. */
    public static Hello decode(byte[] bytes) throws IOException {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            long incarnation = in.readLong();
            UUID id = new UUID(in.readLong(), in.readLong());
            UUID clusterId = id.equals(NONE) ? null : id;
            boolean isEmpty = in.readBoolean();
            Wanted reported = new Wanted(in.readInt(), in.readInt());
            Layout layout = new Layout(in.readInt(), in.readLong());
            long startedAtMillis = in.readLong();
            long usableBytes = in.readLong();
            String address = in.readUTF();
            String clientAddress = in.readUTF();
            String version = in.readUTF();
            boolean isFirstVersion = in.available() == 0;
            Wanted wanted = isFirstVersion ? reported : new Wanted(in.readInt(), in.readInt());
            long number = isFirstVersion ? clusterId == null ? 0 : 1 : in.readLong();
            long totalBytes = isFirstVersion ? 0 : in.readLong();
            boolean hasProtocol = in.available() > 0;
            Protocol protocol =
                    hasProtocol ? new Protocol(in.readInt(), in.readInt()) : Protocol.FIRST;
            long resize = hasProtocol ? in.readLong() : 0;
            Knowledge knowledge =
                    in.available() > 0 ? new Knowledge(names(in), names(in)) : Knowledge.UNREPORTED;
            boolean isFull = in.available() > 0 && in.readBoolean();
            Set<String> proposed = in.available() > 0 ? names(in) : Set.of();
            String tlsAddress = in.available() > 0 ? in.readUTF() : "";
            return new Hello(
                    incarnation,
                    clusterId,
                    isEmpty,
                    layout,
                    wanted,
                    number == 0
                            ? ClusterSize.NONE
                            : new ClusterSize(
                                    number, reported.nodeCount(), reported.replicationFactor()),
                    resize == 0 ? Resize.NONE : new Resize(resize, wanted.nodeCount()),
                    startedAtMillis,
                    new Room(usableBytes, totalBytes, isFull),
                    address,
                    clientAddress,
                    tlsAddress,
                    version,
                    protocol,
                    new Knowledge(knowledge.known, knowledge.needed, proposed));
        }
    }

    private static Set<String> names(DataInputStream in) throws IOException {
        String names = in.readUTF();
        return names.isEmpty() ? Set.of() : Set.copyOf(List.of(names.split(SEPARATOR, -1)));
    }

    /**
     * @deprecated Use the canonical constructor, with an empty TLS address.
     */
    @Deprecated
    public Hello(
            long incarnation,
            @Nullable UUID clusterId,
            boolean isEmpty,
            Layout layout,
            Wanted wanted,
            ClusterSize size,
            Resize resize,
            long startedAtMillis,
            Room room,
            String address,
            String clientAddress,
            String version,
            Protocol protocol,
            Knowledge knowledge) {
        this(
                incarnation,
                clusterId,
                isEmpty,
                layout,
                wanted,
                size,
                resize,
                startedAtMillis,
                room,
                address,
                clientAddress,
                /* tlsAddress= */ "",
                version,
                protocol,
                knowledge);
    }

    /**
     * @deprecated Use the canonical constructor. This one describes a node that reports no
     *     features.
     */
    @Deprecated
    public Hello(
            long incarnation,
            @Nullable UUID clusterId,
            boolean isEmpty,
            Layout layout,
            Wanted wanted,
            ClusterSize size,
            Resize resize,
            long startedAtMillis,
            Room room,
            String address,
            String clientAddress,
            String version,
            Protocol protocol) {
        this(
                incarnation,
                clusterId,
                isEmpty,
                layout,
                wanted,
                size,
                resize,
                startedAtMillis,
                room,
                address,
                clientAddress,
                version,
                protocol,
                Knowledge.UNREPORTED);
    }

    /**
     * @deprecated Use {@link #incarnation}.
     */
    @Deprecated
    public long life() {
        return incarnation;
    }
}
