package io.sierra.backup;

import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The header of one entry in the log of a continuous backup ({@link DeltaLog}). Most entries are
 * <i>deltas</i>, which hold the events that were appended since the previous entry.
 *
 * @param id a random number that distinguishes the attempts to create this entry
 * @param millis the recovery point: the entry has no event that was sent after this time
 * @param history identifies the store, and differs in a restored copy
 * @param parts the number of separate objects whose records precede the entry's own records
 * @param lagging the partitions whose events up to the recovery point could not all be read
 */
public record DeltaHeader(
        long id,
        long previousId,
        long number,
        Kind kind,
        long millis,
        UUID history,
        int parts,
        boolean isOfOneInstant,
        long segmentSizeBytes,
        Set<String> features,
        Set<Integer> lagging) {
    public enum Kind {
        /** The changes between two cuts. */
        EVENTS('E'),
        /** Each partition's last event. A base is folded from the deltas up to this entry. */
        CHECKPOINT('C'),
        /** Ends a chain of deltas, and stops its writers. */
        FENCE('F'),
        /** The checkpoint of a base that was read from the server, which starts a new chain. */
        START('S');

        private final byte code;

        Kind(char code) {
            this.code = (byte) code;
        }

        static Kind of(byte code) throws IOException {
            return Stream.of(values())
                    .filter(kind -> kind.code == code)
                    .findAny()
                    .orElseThrow(() ->
                            new IOException(
                                    "a delta has the unknown kind %d: use the release that wrote the backup"
                                            .formatted(code)));
        }
    }

    private static final int FIXED_BYTES = 62;

    /**
     * Makes the kind lower-case if partitions lag. 0.5.0, which would take such an entry for
     * complete, then rejects it.
     */
    private static final int LAGGING_FLAG = 0x20;

    public static DeltaHeader newFence(long number, long millis, UUID history) {
        return new DeltaHeader(
                newId(),
                /* previousId= */ 0,
                number,
                Kind.FENCE,
                millis,
                history,
                /* parts= */ 0,
                /* isOfOneInstant= */ true,
                /* segmentSizeBytes= */ 0,
                Set.of(),
                Set.of());
    }

    /** Stands in for the lost entry of a base. The id 0 links to any next entry. */
    static DeltaHeader replacing(BackupManifest base) {
        return new DeltaHeader(
                /* id= */ 0,
                /* previousId= */ 0,
                BackupId.deltaNumberOf(base.id()),
                Kind.CHECKPOINT,
                BackupId.millisOf(base.id()),
                base.storeId(),
                /* parts= */ 0,
                base.isOfOneInstant(),
                base.store().segmentSizeBytes(),
                base.store().features(),
                Set.of());
    }

    public static long newId() {
        return UUID.randomUUID().getLeastSignificantBits();
    }

    /** Returns the id of a base that ends with this entry. */
    public String baseId() {
        return BackupId.ofBase(millis, number);
    }

    void requireBase(String id) throws CorruptBackupTargetException {
        if (!baseId().equals(id)) {
            throw new CorruptBackupTargetException("the log does not belong to base " + id);
        }
    }

    boolean continuesChain() {
        return kind == Kind.EVENTS || kind == Kind.CHECKPOINT;
    }

    /** Returns the settings that a base needs in order to hold this entry. */
    StoreMetadata extend(StoreMetadata base) {
        return new StoreMetadata(
                        base.formatVersion(),
                        base.storeId(),
                        base.partitionCount(),
                        base.bucketCount(),
                        segmentSizeBytes,
                        Set.of())
                .withFeatures(features);
    }

    ByteBuffer encode() {
        byte[] names = String.join(",", features).getBytes(StandardCharsets.UTF_8);
        ByteBuffer marks = encodeLagging();
        return ByteBuffer.allocate(FIXED_BYTES + Integer.BYTES + names.length + marks.remaining())
                .putLong(id)
                .putLong(previousId)
                .putLong(number)
                .put((byte) (lagging.isEmpty() ? kind.code : kind.code | LAGGING_FLAG))
                .putLong(millis)
                .putLong(history.getMostSignificantBits())
                .putLong(history.getLeastSignificantBits())
                .putInt(parts)
                .put((byte) (isOfOneInstant ? 1 : 0))
                .putLong(segmentSizeBytes)
                .putInt(names.length)
                .put(names)
                .put(marks)
                .flip();
    }

    private ByteBuffer encodeLagging() {
        ByteBuffer out = ByteBuffer.allocate(Integer.BYTES * (1 + lagging.size()));
        if (!lagging.isEmpty()) {
            out.putInt(lagging.size());
            lagging.forEach(out::putInt);
        }
        return out.flip();
    }

    private static Set<Integer> decodeLagging(ByteBuffer in) {
        Set<Integer> partitionIds = new TreeSet<>();
        for (int left = in.getInt(); left > 0; left--) {
            partitionIds.add(in.getInt());
        }
        return partitionIds;
    }

    static DeltaHeader decode(ByteBuffer in) throws IOException {
        long id = in.getLong();
        long previousId = in.getLong();
        long number = in.getLong();
        byte code = in.get();
        return new DeltaHeader(
                id,
                previousId,
                number,
                Kind.of((byte) (code & ~LAGGING_FLAG)),
                in.getLong(),
                new UUID(in.getLong(), in.getLong()),
                in.getInt(),
                in.get() != 0,
                in.getLong(),
                decodeFeatures(in),
                (code & LAGGING_FLAG) == 0 ? Set.of() : decodeLagging(in));
    }

    private static Set<String> decodeFeatures(ByteBuffer in) throws IOException {
        byte[] encodedNames = new byte[in.getInt()];
        in.get(encodedNames);
        String names = new String(encodedNames, StandardCharsets.UTF_8);
        Set<String> features = names.isEmpty() ? Set.of() : Set.of(names.split(",", -1));
        FormatFeatures.requireKnown(features, "a delta");
        return features;
    }
}
