package io.sierra.storage.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ObsoleteEntryFinderTest {
    @Test
    void committedEntries_areNotKeptInMemoryDuringTheScan() throws IOException {
        MemoryDevice disk = new MemoryDevice();
        byte[] text = {'E'};
        NewEvent event =
                new NewEvent(
                        StreamId.of("s"),
                        text,
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        text,
                        text);
        try (EventStore store = EventStore.open(disk, TestOptions.smallSegments(1, 1))) {
            for (int i = 0; i < 100; i++) {
                store.append(event);
            }
            SegmentId segment =
                    new SegmentId(0, 0, SegmentId.saltOf(store.engine().metadata().storeId()));
            ObsoleteEntryFinder entries = new ObsoleteEntryFinder();

            try (FrameWalk frames =
                    FrameWalk.ofNewestSegment(
                            new ValidFrameFinder(
                                    segment, disk.openForReading(segment.dataFile())))) {
                new LogWalk(List.of(0), entries).replayAll(frames);
            }

            assertThat(entries.kept()).as("the last one").hasSize(1);
        }
    }
}
