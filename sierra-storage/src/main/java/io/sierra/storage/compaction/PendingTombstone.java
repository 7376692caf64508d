package io.sierra.storage.compaction;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A committed tombstone that awaits compaction.
 *
 * @param sequence the tombstone's own partition sequence, or {@link #NO_SEQUENCE}
 * @param dueMillis when compaction may apply the tombstone, or {@link #APPLIED}
 */
public record PendingTombstone(Tombstone tombstone, long sequence, long dueMillis) {
    /** The sequence of a tombstone that applies to all reads, whatever their watermark. */
    public static final long NO_SEQUENCE = -1;

    /** The due time of an applied tombstone, which only readers of old files still need. */
    private static final long APPLIED = Long.MIN_VALUE;

    private static final int ERASURE = 0;
    private static final int TRIM = 1;
    private static final int PREFIX = 2;

    static PendingTombstone applied(Tombstone tombstone) {
        return new PendingTombstone(tombstone, NO_SEQUENCE, APPLIED);
    }

    boolean isApplied() {
        return dueMillis == APPLIED;
    }

    /**
     * Encodes this tombstone for a {@link OffHeapRecordList}, so only this process reads the bytes.
     */
    byte[] encode() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeInt(tombstone.partitionId());
        out.writeLong(tombstone.number());
        out.writeInt(tombstone.segmentNumber());
        out.writeLong(tombstone.timeNanos());
        out.writeUTF(tombstone.streamId().toString());
        out.writeLong(tombstone.firstVersion());
        out.writeLong(tombstone.lastVersion());
        out.writeLong(tombstone.firstSequence());
        out.writeLong(tombstone.lastSequence());
        write(tombstone.expiry(), out);
        out.writeBoolean(tombstone.isDeliverable());
        out.writeLong(sequence);
        out.writeLong(dueMillis);
        return bytes.toByteArray();
    }

    private static void write(@Nullable Expiry expiry, DataOutputStream out) throws IOException {
        switch (expiry) {
            case null -> out.writeByte(ERASURE);
            case Expiry.Trim(boolean isAll, long snapshotsEnd) -> {
                out.writeByte(TRIM);
                out.writeBoolean(isAll);
                out.writeLong(snapshotsEnd);
            }
            case Expiry.Prefix(String prefix, List<String> except) -> {
                out.writeByte(PREFIX);
                out.writeUTF(prefix);
                out.writeInt(except.size());
                for (String pattern : except) {
                    out.writeUTF(pattern);
                }
            }
        }
    }

    static PendingTombstone decode(byte[] bytes) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        Tombstone tombstone =
                new Tombstone(
                        /* partitionId= */ in.readInt(),
                        /* number= */ in.readLong(),
                        /* segmentNumber= */ in.readInt(),
                        /* timeNanos= */ in.readLong(),
                        StreamId.of(in.readUTF()),
                        /* firstVersion= */ in.readLong(),
                        /* lastVersion= */ in.readLong(),
                        /* firstSequence= */ in.readLong(),
                        /* lastSequence= */ in.readLong(),
                        readExpiry(in),
                        /* isDeliverable= */ in.readBoolean());
        return new PendingTombstone(
                tombstone, /* sequence= */ in.readLong(), /* dueMillis= */ in.readLong());
    }

    private static @Nullable Expiry readExpiry(DataInputStream in) throws IOException {
        int kind = in.readByte();
        if (kind != PREFIX) {
            return kind == TRIM ? new Expiry.Trim(in.readBoolean(), in.readLong()) : null;
        }
        String prefix = in.readUTF();
        List<String> except = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            except.add(in.readUTF());
        }
        return new Expiry.Prefix(prefix, except);
    }
}
