package io.sierra.server.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Lists streams page by page: either all whose id has a given prefix, or those with given ids. Not
 * thread-safe.
 */
public final class StreamListCursor {
    private final Node node;
    private final IntPredicate partitions;

    /** The only names to list, all on one page; empty to list every stream with the prefix. */
    private final List<StreamId> names;

    private @Nullable StreamNameRange remaining;
    private StreamListPage page = StreamListPage.EMPTY;

    /** Creates a cursor over the selected partitions, which are selected anew for each page. */
    public StreamListCursor(Node node, String prefix, IntPredicate partitions) {
        this(node, prefix, List.of(), partitions);
    }

    public StreamListCursor(
            Node node, String prefix, List<StreamId> names, IntPredicate partitions) {
        this.node = node;
        this.names = names;
        this.partitions = partitions;
        this.remaining = new StreamNameRange(prefix.getBytes(UTF_8), new byte[0]);
    }

    /** Returns the watermark of each selected partition, and 0 for every other partition. */
    public static long[] watermarks(Node node, IntPredicate partitions) {
        return IntStream.range(0, node.partitioning().partitionCount())
                .mapToLong(id -> partitions.test(id) ? node.reader().watermark(id) : 0)
                .toArray();
    }

    public boolean hasMore() {
        return remaining != null;
    }

    /** Returns the next page without consuming it; {@link #advance} consumes it. */
    public List<ListedStream> peek(int count) throws IOException {
        long[] watermarks = watermarks(node, partitions);
        page =
                names.isEmpty()
                        ? node.reader()
                                .listStreams(Objects.requireNonNull(remaining), count, watermarks)
                        : listNames(watermarks);
        return page.streams();
    }

    private StreamListPage listNames(long[] watermarks) throws IOException {
        List<ListedStream> found = new ArrayList<>();
        for (StreamId name : names) {
            // A name sorts first among all names that have it as a prefix.
            StreamNameRange range = new StreamNameRange(name.utf8(), new byte[0]);
            node.reader().listStreams(range, /* count= */ 1, watermarks).streams().stream()
                    .filter(stream -> stream.streamId().equals(name))
                    .forEach(found::add);
        }
        return new StreamListPage(found, Optional.empty());
    }

    public void advance() {
        StreamNameRange range = Objects.requireNonNull(remaining);
        remaining = page.resumeAfter().map(name -> range.after(name.utf8())).orElse(null);
    }

    public List<ListedStream> toList() throws IOException {
        List<ListedStream> streams = new ArrayList<>();
        while (hasMore()) {
            streams.addAll(next(/* count= */ 1_000));
        }
        return streams;
    }

    public List<ListedStream> next(int count) throws IOException {
        List<ListedStream> streams = peek(count);
        advance();
        return streams;
    }
}
