package io.sierra.cluster.membership;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.storage.meta.FormatFeatures;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The message in which a node describes itself to the other nodes: its identity, addresses,
 * settings and supported versions. It is sent on connection and after each change.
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
public record Handshake(
        long incarnation,
        @Nullable UUID clusterId,
        boolean isEmpty,
        Layout layout,
        Wanted wanted,
        ClusterSize size,
        ResizeRequest resize,
        long startedAtMillis,
        Room room,
        String address,
        String clientAddress,
        String tlsAddress,
        String version,
        ProtocolVersionRange protocol,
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
     * The store {@link FormatFeatures} that a node supports and uses.
     *
     * @param known features that the node's release supports
     * @param needed features enabled in its store; empty while that is empty and in no cluster
     */
    public record Knowledge(Set<String> known, Set<String> needed) {}

    /** Among the known features of a node with a seed, which expects a restored cluster. */
    public static final String HAS_SEED = "restore-seed";

    /**
     * The disk space of a node.
     *
     * @param totalBytes disk capacity; 0 if unknown
     * @param isFull whether the node rejects appends for lack of disk space
     */
    public record Room(long usableBytes, long totalBytes, boolean isFull) {
        public static final int MAX_USED_PERCENT = 85;

        /** Returns true if the disk is over 85% full, so that new replicas should go elsewhere. */
        public boolean isLow() {
            return totalBytes - usableBytes > totalBytes / 100 * MAX_USED_PERCENT;
        }
    }

    public SoftwareRelease release() {
        return new SoftwareRelease(version, protocol.newest());
    }

    /** Returns true if a change from the previous handshake (null if none) may move partitions. */
    public boolean affectsPlacement(@Nullable Handshake before) {
        return before == null
                || incarnation != before.incarnation
                || !Objects.equals(clusterId, before.clusterId)
                || !layout.equals(before.layout)
                || room.isLow() != before.room.isLow();
    }

    /**
     * Encodes the handshake. Newer fields come last, where older releases ignore them, so all
     * releases can read each other's version and protocol range.
     */
    public byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        UUID cluster = clusterId == null ? NONE : clusterId;
        Wanted counts = size.agreedSizeOrElse(wanted);
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeLong(incarnation);
            out.writeLong(cluster.getMostSignificantBits());
            out.writeLong(cluster.getLeastSignificantBits());
            out.writeBoolean(isEmpty);
            out.writeInt(counts.nodeCount());
            out.writeInt(counts.replicationFactor());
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
            out.writeUTF(""); // an unused field
            out.writeUTF(tlsAddress);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen with an in-memory stream
        }
        return bytes.toByteArray();
    }

    /** Decodes the output of {@link #encode}; throws if the bytes are malformed. */
    public static Handshake decode(byte[] bytes) throws IOException {
        return read(new ByteArrayInputStream(bytes));
    }

    /** Returns the bytes that follow the handshake in a message. */
    static byte[] trailerOf(byte[] bytes) throws IOException {
        ByteArrayInputStream message = new ByteArrayInputStream(bytes);
        var _ = read(message);
        return message.readAllBytes();
    }

    private static Handshake read(ByteArrayInputStream message) throws IOException {
        try (DataInputStream in = new DataInputStream(message)) {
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
            Wanted wanted = new Wanted(in.readInt(), in.readInt());
            long number = in.readLong();
            long totalBytes = in.readLong();
            ProtocolVersionRange protocol = new ProtocolVersionRange(in.readInt(), in.readInt());
            long resize = in.readLong();
            // Release 0.1.0 omits some of the remaining fields, and its rejection must name its
            // version.
            boolean hasFeatures = in.available() > 0;
            Set<String> known = hasFeatures ? names(in) : Set.of();
            Set<String> needed = hasFeatures ? names(in) : Set.of();
            boolean isFull = in.available() > 0 && in.readBoolean();
            if (in.available() > 0) {
                in.readUTF(); // the unused field
            }
            String tlsAddress = in.available() > 0 ? in.readUTF() : "";
            return new Handshake(
                    incarnation,
                    clusterId,
                    isEmpty,
                    layout,
                    wanted,
                    number == 0
                            ? ClusterSize.NONE
                            : new ClusterSize(
                                    number, reported.nodeCount(), reported.replicationFactor()),
                    resize == 0
                            ? ResizeRequest.NONE
                            : new ResizeRequest(resize, wanted.nodeCount()),
                    startedAtMillis,
                    new Room(usableBytes, totalBytes, isFull),
                    address,
                    clientAddress,
                    tlsAddress,
                    version,
                    protocol,
                    new Knowledge(known, needed));
        }
    }

    private static Set<String> names(DataInputStream in) throws IOException {
        String names = in.readUTF();
        return names.isEmpty() ? Set.of() : Set.copyOf(List.of(names.split(SEPARATOR, -1)));
    }
}
