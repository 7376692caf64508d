package io.sierra.storage.selection;

import static io.sierra.storage.io.Varints.getVarint;
import static io.sierra.storage.io.Varints.putVarint;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;
import java.util.zip.CRC32C;

/**
 * Encodes and decodes the posting lists of a {@link SelectionIndexChunk}. See
 * docs/reference/index-format.md#selection-index for the format.
 */
final class PostingListCodec {
    /** A directory entry holds a term, and the length and the checksum of its list. */
    private static final int ENTRY_BYTES = 3 * Integer.BYTES;

    /** The most bytes that one offset adds to a list. */
    private static final int MAX_OFFSET_BYTES = 3;

    /** Reads a part of a chunk's encoded postings. */
    interface Source {
        ByteBuffer read(int offset, int lengthBytes) throws IOException;
    }

    private PostingListCodec() {}

    /** Puts the short lists first, so that a rare term shares a page with the directory. */
    static byte[] encode(Map<Integer, BitSet> offsetsByTerm) {
        List<Map.Entry<Integer, ByteBuffer>> lists = new ArrayList<>();
        offsetsByTerm.forEach((term, offsets) -> lists.add(Map.entry(term, encode(offsets))));
        lists.sort(Comparator.comparingInt(list -> list.getValue().remaining()));
        ByteBuffer out =
                allocate(
                        lists.stream()
                                .mapToInt(list -> ENTRY_BYTES + list.getValue().remaining())
                                .sum());
        for (Map.Entry<Integer, ByteBuffer> list : lists) {
            out.putInt(list.getKey())
                    .putInt(list.getValue().remaining())
                    .putInt(checksumOf(list.getValue()));
        }
        lists.forEach(list -> out.put(list.getValue()));
        return out.array();
    }

    private static ByteBuffer encode(BitSet offsets) {
        ByteBuffer out = allocate(MAX_OFFSET_BYTES * offsets.cardinality());
        int end = 0;
        for (int first = offsets.nextSetBit(0); first >= 0; first = offsets.nextSetBit(end)) {
            int distance = first - end;
            end = offsets.nextClearBit(first);
            boolean isRun = end - first > 1;
            putVarint(out, 2 * distance + (isRun ? 1 : 0));
            if (isRun) {
                putVarint(out, end - first);
            }
        }
        return out.flip();
    }

    static int directoryChecksumOf(byte[] encoded, int termCount) {
        return checksumOf(ByteBuffer.wrap(encoded, 0, termCount * ENTRY_BYTES));
    }

    /** Verifies and decodes the lists of the wanted terms, the shortest list first. */
    static void decode(
            SelectionIndexChunk chunk,
            Source source,
            IntPredicate isWanted,
            ObjIntConsumer<BitSet> sink)
            throws IOException {
        int offset = chunk.termCount() * ENTRY_BYTES;
        ByteBuffer directory = verified(source.read(0, offset), chunk.checksum());
        while (directory.hasRemaining()) {
            int term = directory.getInt();
            int lengthBytes = directory.getInt();
            int checksum = directory.getInt();
            if (isWanted.test(term)) {
                sink.accept(decode(verified(source.read(offset, lengthBytes), checksum)), term);
            }
            offset += lengthBytes;
        }
    }

    private static BitSet decode(ByteBuffer in) {
        BitSet offsets = new BitSet();
        int end = 0;
        while (in.hasRemaining()) {
            int head = (int) getVarint(in);
            int first = end + head / 2;
            end = first + (head % 2 == 0 ? 1 : (int) getVarint(in));
            offsets.set(first, end);
        }
        return offsets;
    }

    static ByteBuffer allocate(int lengthBytes) {
        return ByteBuffer.allocate(lengthBytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    static ByteBuffer verified(ByteBuffer bytes, int checksum) throws IOException {
        if (checksumOf(bytes) != checksum) {
            throw new CorruptSelectionIndexException("checksum mismatch");
        }
        return bytes.order(ByteOrder.LITTLE_ENDIAN);
    }

    static int checksumOf(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }
}
