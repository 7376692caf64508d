package io.sierra.storage.read;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the first event in a range of a stream or partition, in scan direction, and maps it to a
 * value. The result is empty if the scan's first page has no event, or if the mapper returns null.
 * The mapper must not retain its {@link EventView}.
 */
public final class FirstEventReader {
    private FirstEventReader() {}

    public static <T> Optional<T> readFromStream(
            EventReader reader,
            StreamId streamId,
            PartitionKey key,
            ScanRange versions,
            long watermark,
            Function<EventView, @Nullable T> mapper)
            throws IOException {
        Visitor<T> visitor = new Visitor<>(mapper);
        var _ = reader.scanStream(streamId, key, versions, /* count= */ 1, watermark, visitor);
        return Optional.ofNullable(visitor.value);
    }

    public static <T> Optional<T> readFromPartition(
            EventReader reader,
            int partitionId,
            ScanRange sequences,
            long watermark,
            Function<EventView, @Nullable T> mapper)
            throws IOException {
        Visitor<T> visitor = new Visitor<>(mapper);
        var _ = reader.scanPartition(partitionId, sequences, /* count= */ 1, watermark, visitor);
        return Optional.ofNullable(visitor.value);
    }

    /** Returns true if the event at a sequence exists and is not erased. */
    public static boolean hasUnerasedEvent(
            EventReader reader, int partitionId, long sequence, long watermark) throws IOException {
        ScanRange only = ScanRange.ascending(sequence, sequence);
        return readFromPartition(reader, partitionId, only, watermark, event -> !event.isErased())
                .orElse(false);
    }

    private static final class Visitor<T> implements EventVisitor {
        private final Function<EventView, @Nullable T> mapper;
        private @Nullable T value;

        Visitor(Function<EventView, @Nullable T> mapper) {
            this.mapper = mapper;
        }

        @Override
        public boolean onEvent(EventView event) {
            value = mapper.apply(event);
            return false;
        }
    }
}
