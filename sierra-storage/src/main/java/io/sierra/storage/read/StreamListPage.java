package io.sierra.storage.read;

import io.sierra.protocol.id.StreamId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * One page of a stream listing, sorted by the bytes of the names. Streams with the same name and
 * different partition keys are never split across pages.
 *
 * @param streams may be empty although more follow, if all examined streams were filtered out
 * @param resumeAfter the name after which the next page starts; empty on the last page
 */
public record StreamListPage(List<ListedStream> streams, Optional<StreamId> resumeAfter) {
    private static final Comparator<ListedStream> BY_NAME =
            Comparator.comparing(
                            (ListedStream stream) -> stream.streamId().utf8(),
                            Arrays::compareUnsigned)
                    .thenComparingInt(ListedStream::partitionId);

    /** An empty last page. */
    public static final StreamListPage EMPTY = new StreamListPage(List.of(), Optional.empty());

    public boolean hasMore() {
        return resumeAfter.isPresent();
    }

    /** Merges several partitions' pages of one range into a page of about {@code count} streams. */
    public static StreamListPage merge(List<StreamListPage> pages, int count) {
        // The merged page is complete only up to the earliest name at which an input page ends.
        Optional<byte[]> end =
                pages.stream()
                        .flatMap(page -> page.resumeAfter.stream())
                        .map(StreamId::utf8)
                        .min(Arrays::compareUnsigned);
        List<ListedStream> all =
                pages.stream()
                        .flatMap(page -> page.streams.stream())
                        .filter(stream -> end.isEmpty() || isUpTo(stream, end.get()))
                        .sorted(BY_NAME)
                        .toList();
        List<ListedStream> found = new ArrayList<>();
        for (ListedStream stream : all) {
            if (found.size() >= count && !stream.streamId().equals(found.getLast().streamId())) {
                return new StreamListPage(found, Optional.of(found.getLast().streamId()));
            }
            found.add(stream);
        }
        return new StreamListPage(found, end.map(StreamId::ofUtf8));
    }

    private static boolean isUpTo(ListedStream stream, byte[] name) {
        return Arrays.compareUnsigned(stream.streamId().utf8(), name) <= 0;
    }
}
