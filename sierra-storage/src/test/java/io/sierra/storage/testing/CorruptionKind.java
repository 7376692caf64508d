package io.sierra.storage.testing;

import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.testing.FrameScanner.Frame;
import java.io.IOException;
import java.util.List;

/** Ways to corrupt a closed store of four segments, mostly in segment 1 or in the open segment. */
public enum CorruptionKind {
    BODY,
    HEADER_OF_A_FRAME,
    TWO_PLACES,
    SEVERAL_FRAMES,
    LAST_FRAME,
    SEGMENT_HEADER,
    HEADERS_OF_ALL,
    CHECKPOINT,
    TRUNCATED,
    MISSING,
    DIRECTORY_MISSING,
    OPEN_DIRECTORY_MISSING,
    OPEN_BODY,
    OPEN_HEADER_OF_A_FRAME,
    OPEN_CHECKPOINT,
    /** Corrupts two adjacent frames of different partitions. */
    TWO_PARTITIONS,
    TWO_MISSING,
    HEADER_AND_END_OF_PREVIOUS_SEGMENT,
    /** Corrupts the last entry. Only the frame after it proves that it was acknowledged. */
    LAST_ACKNOWLEDGED,
    /** Corrupts the second to last entry. One partition has a later entry and stays online. */
    LAST_BUT_ONE,
    OPEN_MISSING,
    OPEN_ZEROED,
    OPEN_CUT_OFF,
    OPEN_CUT_BEHIND_AN_ENTRY;

    public void applyTo(TestStore store) throws IOException {
        int open = store.bucket().status().segments() - 1;
        switch (this) {
            case BODY -> store.flip(1, store.entry(1, 2).end() - 20);
            case HEADER_OF_A_FRAME -> store.flip(1, store.entry(1, 2).start() + 20);
            case TWO_PLACES -> {
                store.flip(1, store.entry(1, 1).start() + 20);
                store.flip(1, store.entry(1, 4).end() - 20);
                store.flip(2, store.entry(2, 2).end() - 20);
            }
            case SEVERAL_FRAMES -> store.overwrite(1, store.entry(1, 1).start() + 50, 30_000, 0xEE);
            case LAST_FRAME -> {
                Frame last = store.frames(1).getLast();
                store.overwrite(1, last.start(), (int) (last.end() - last.start()), 0);
            }
            case SEGMENT_HEADER -> store.flip(1, 30);
            case HEADERS_OF_ALL -> {
                for (int segment = 0; segment < store.bucket().status().segments(); segment++) {
                    store.flip(segment, 30);
                }
            }
            case CHECKPOINT -> store.flip(1, 200);
            case TRUNCATED -> store.cut(1, 20_000);
            case MISSING -> {
                store.disk().delete(TestStore.dataFile(1));
                store.disk().syncDirectory("buckets/00000/segments/0000000001");
            }
            case DIRECTORY_MISSING -> deleteDirectory(store, 1);
            case OPEN_DIRECTORY_MISSING -> deleteDirectory(store, open);
            case OPEN_BODY -> store.flip(open, store.entry(open, 0).end() - 2);
            case OPEN_HEADER_OF_A_FRAME -> store.flip(open, store.entry(open, 1).start() + 20);
            case OPEN_CHECKPOINT -> store.flip(open, 200);
            case TWO_PARTITIONS -> {
                Frame first = store.entry(1, 2);
                Frame second = store.entry(1, 3);
                store.flip(1, first.start() + 20);
                store.flip(1, second.start() + 20);
            }
            case TWO_MISSING -> {
                MISSING.applyTo(store);
                store.disk().delete(TestStore.dataFile(2));
                store.disk().syncDirectory("buckets/00000/segments/0000000002");
            }
            case HEADER_AND_END_OF_PREVIOUS_SEGMENT -> {
                List<Frame> frames = store.frames(0);
                store.flip(0, frames.getLast().start() + 20);
                store.flip(1, 30);
            }
            case LAST_ACKNOWLEDGED -> {
                List<Frame> entries =
                        store.frames(open).stream()
                                .filter(f -> f.kind() == FrameKind.EVENTS)
                                .toList();
                store.flip(open, entries.getLast().start() + 20);
            }
            case LAST_BUT_ONE -> {
                List<Frame> entries =
                        store.frames(open).stream()
                                .filter(f -> f.kind() == FrameKind.EVENTS)
                                .toList();
                store.flip(open, entries.get(entries.size() - 2).start() + 20);
            }
            case OPEN_MISSING -> {
                store.disk().delete(TestStore.dataFile(open));
                store.disk().syncDirectory("buckets/00000/segments/%010d".formatted(open));
            }
            case OPEN_ZEROED -> store.overwrite(open, 0, store.bytesOf(open).length, 0);
            case OPEN_CUT_OFF -> store.cut(open, store.entry(open, 3).start() + 40);
            case OPEN_CUT_BEHIND_AN_ENTRY -> store.cut(open, store.entry(open, 2).end());
        }
    }

    private static void deleteDirectory(TestStore store, int segment) throws IOException {
        String directory = "buckets/00000/segments/%010d".formatted(segment);
        for (String name : store.disk().list(directory)) {
            store.disk().delete(directory + "/" + name);
        }
        store.disk().delete(directory);
        store.disk().syncDirectory("buckets/00000/segments");
    }
}
