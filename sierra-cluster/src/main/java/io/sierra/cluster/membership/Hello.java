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
 * Description that a node sends of itself when it meets another one, and after changes.
 *
 * @param incarnation of its disk
 * @param clusterId null if it belongs to none yet
 * @param isEmpty whether its disk holds nothing
 * @param layout settings that have to be the same on all nodes
 * @param wanted desired numbers of nodes and copies, as far as it knows
 * @param size that the nodes have agreed on, as far as it knows
 * @param resize the last one that it has heard of; {@code wanted} goes by it if there was one
 * @param startedAtMillis since the Unix epoch
 * @param address where other nodes reach it
 * @param clientAddress where clients do
 * @param tlsAddress where clients do by TLS; empty if they cannot, or it does not tell
 * @param version of its program, to be shown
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

    /** Settings that have to be the same on all nodes. */
    public record Layout(int partitionCount, long segmentSizeBytes) {
        /** The settings that differ, with both values. */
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
     * Features of stores, see {@link Features}.
     *
     * @param known to its program
     * @param needed to work with its store; none as long as that is empty and of no cluster
     * @param proposed needed ones that not all voters have confirmed, see {@link FeatureAgreement}
     */
    public record Knowledge(Set<String> known, Set<String> needed, Set<String> proposed) {
        /** Knowledge of programs that do not tell. */
        static final Knowledge UNTOLD = new Knowledge(Features.UNLISTED, Set.of());

        /** Knowledge of a node that proposes nothing. */
        public Knowledge(Set<String> known, Set<String> needed) {
            this(known, needed, Set.of());
        }

        /** Features of which there may be records, so that every node has to know them. */
        public Set<String> agreed() {
            Set<String> agreed = new TreeSet<>(needed);
            agreed.removeAll(proposed);
            return agreed;
        }
    }

    /**
     * Room on a disk.
     *
     * @param totalBytes 0 if that is not known
     * @param isFull whether the node takes no appends for lack of room
     */
    public record Room(long usableBytes, long totalBytes, boolean isFull) {
        private static final int MOST_USED_PERCENT = 85;

        /** Room of a node that takes appends. */
        public Room(long usableBytes, long totalBytes) {
            this(usableBytes, totalBytes, /* isFull= */ false);
        }

        /** Whether it is too little for partitions that others can keep as well. */
        public boolean isScarce() {
            return totalBytes - usableBytes > totalBytes / 100 * MOST_USED_PERCENT;
        }

        /**
         * @deprecated Use {@code new Room(0, 0)}.
         */
        @Deprecated public static final Room UNKNOWN = new Room(0, 0);
    }

    /** Program of its node. */
    public Release release() {
        return new Release(version, protocol.newest());
    }

    /**
     * Whether its node may be a target of other partitions than before, or of none.
     *
     * @param before its last one; null if there was none
     */
    public boolean changesTargets(@Nullable Hello before) {
        return before == null
                || incarnation != before.incarnation
                || !Objects.equals(clusterId, before.clusterId)
                || !layout.equals(before.layout)
                || room.isScarce() != before.room.isScarce();
    }

    /**
     * Encodes the hello. Fields of later versions come last, where earlier ones do not read them.
     * All versions can read each other's names, and the protocols that they speak.
     *
     * <p>The first version expects the counts that it was started with itself. The nodes have
     * agreed on these as long as one of them is of that version.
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
            throw new UncheckedIOException(e); // in memory
        }
        return bytes.toByteArray();
    }

    /**
     * Reads what {@link #encode} made.
     *
     * @throws IOException if it is something else
     */
    public static Hello decode(byte[] bytes) throws IOException {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            long incarnation = in.readLong();
            UUID id = new UUID(in.readLong(), in.readLong());
            UUID clusterId = id.equals(NONE) ? null : id;
            boolean isEmpty = in.readBoolean();
            Wanted told = new Wanted(in.readInt(), in.readInt());
            Layout layout = new Layout(in.readInt(), in.readLong());
            long startedAtMillis = in.readLong();
            long usableBytes = in.readLong();
            String address = in.readUTF();
            String clientAddress = in.readUTF();
            String version = in.readUTF();
            boolean isFirstVersion = in.available() == 0;
            Wanted wanted = isFirstVersion ? told : new Wanted(in.readInt(), in.readInt());
            long number = isFirstVersion ? clusterId == null ? 0 : 1 : in.readLong();
            long totalBytes = isFirstVersion ? 0 : in.readLong();
            boolean hasProtocol = in.available() > 0;
            Protocol protocol =
                    hasProtocol ? new Protocol(in.readInt(), in.readInt()) : Protocol.FIRST;
            long resize = hasProtocol ? in.readLong() : 0;
            Knowledge knowledge =
                    in.available() > 0 ? new Knowledge(names(in), names(in)) : Knowledge.UNTOLD;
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
                            : new ClusterSize(number, told.nodeCount(), told.replicationFactor()),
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
                Knowledge.UNTOLD);
    }

    /**
     * @deprecated Use {@link #incarnation}.
     */
    @Deprecated
    public long life() {
        return incarnation;
    }
}
