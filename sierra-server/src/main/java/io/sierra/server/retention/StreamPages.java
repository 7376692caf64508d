package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Walks over the streams with a prefix, a page at a time. For one thread. */
final class StreamPages {
    private final Node node;
    private final IntPredicate partitions;
    private @Nullable StreamRange rest;
    private StreamPage page = StreamPage.EMPTY;

    /**
     * Begins before the first stream.
     *
     * @param partitions whose streams are wanted; asked for each page
     */
    StreamPages(Node node, String prefix, IntPredicate partitions) {
        this.node = node;
        this.partitions = partitions;
        this.rest = new StreamRange(prefix.getBytes(UTF_8), new byte[0]);
    }

    /** Watermarks of some partitions, and 0 for the others. */
    static long[] watermarks(Node node, IntPredicate partitions) {
        return IntStream.range(0, node.partitioning().partitionCount())
                .mapToLong(id -> partitions.test(id) ? node.reader().watermark(id) : 0)
                .toArray();
    }

    boolean hasMore() {
        return rest != null;
    }

    /** The streams of the next page; the same again until {@link #advance}. */
    List<ListedStream> peek(int count) throws IOException {
        page =
                node.reader()
                        .listStreams(
                                Objects.requireNonNull(rest), count, watermarks(node, partitions));
        return page.streams();
    }

    void advance() {
        StreamRange range = Objects.requireNonNull(rest);
        rest = page.goesOnAfter().map(name -> range.after(name.utf8())).orElse(null);
    }

    List<ListedStream> next(int count) throws IOException {
        List<ListedStream> streams = peek(count);
        advance();
        return streams;
    }
}
