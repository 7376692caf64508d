package io.sierra.server.commands.workers;

import io.sierra.server.commands.workers.StreamTake.Result;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.Completion;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.streams.GroupRequest;
import io.sierra.server.streams.StreamGroups;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.BitSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An {@code XREADGROUP} on its way: it looks which streams have something, unless there is only
 * one; takes from those; and, if there is nothing, waits in the lines of all until one of them
 * serves it.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class GroupRead {
    /** Most streams that one call takes from. */
    private static final int MAX_TAKES = 100;

    private final ReadWish wish;
    private final List<ReadWish.Source> sources;
    private final CallReply reply;
    private final ClientConnection connection;
    private final ClientCalls calls;
    private final StreamGroups groups;
    private final long pageBytes;

    /** Indexes of the streams that have something. */
    private final BitSet ready = new BitSet();

    /** Arrays of entries by the index of their stream. */
    private final SortedMap<Integer, Frames> taken = new TreeMap<>();

    private boolean isLooking;
    private int awaited;
    private @Nullable String error;
    private boolean mayWait;
    private @Nullable ScheduledFuture<?> deadline;

    /** That of the wait in the lines; null before the first one. */
    private @Nullable CompletableFuture<Boolean> ticket;

    GroupRead(
            ReadWish wish,
            CallReply reply,
            ClientCalls calls,
            StreamGroups groups,
            long pageBytes) {
        this.wish = wish;
        this.sources = wish.sources();
        this.reply = reply;
        this.connection = reply.connection();
        this.calls = calls;
        this.groups = groups;
        this.pageBytes = pageBytes;
        this.mayWait =
                wish.blockMillis() != GroupRequest.NONE
                        && !connection.inputEnded()
                        && sources.stream().allMatch(source -> source.after() == null);
    }

    void start() {
        calls.onBlocking(this::endWait);
        isLooking = sources.size() > 1;
        submit(IntStream.range(0, sources.size()).toArray());
    }

    private void submit(int[] indexes) {
        awaited = indexes.length;
        for (int index : indexes) {
            groups.submit(sources.get(index).stream(), partOf(index, pageBytes / indexes.length));
        }
    }

    private StreamTake partOf(int index, long bytes) {
        return new StreamTake(
                wish, sources.get(index), bytes, isLooking, reply, result -> post(index, result));
    }

    /** Hands a result to the event loop; any thread. */
    private void post(int index, Result result) {
        connection.completions().completed(new Part(index, result));
        connection.completions().flush();
    }

    private void onResult(int index, Result result) {
        ready.set(index, result.hasSome());
        if (result.entries() != null) {
            taken.put(index, result.entries());
        }
        error = error == null ? result.error() : error;
        if (--awaited > 0) {
            return;
        }
        boolean takesNext = isLooking && error == null && !ready.isEmpty();
        isLooking = false;
        if (takesNext) {
            submit(nextReady());
        } else if (taken.isEmpty() && error == null && mayWait) {
            lineUp();
        } else {
            finish();
        }
    }

    /** The streams to take from, beginning behind the last one that this client was served by. */
    private int[] nextReady() {
        int start = calls.nextStream();
        int[] indexes =
                IntStream.concat(
                                ready.stream().filter(index -> index >= start),
                                ready.stream().filter(index -> index < start))
                        .limit(MAX_TAKES)
                        .toArray();
        calls.goOnAt(indexes[indexes.length - 1] + 1);
        return indexes;
    }

    private void lineUp() {
        if (ticket == null && wish.blockMillis() > 0) {
            deadline =
                    connection
                            .eventLoop()
                            .schedule(
                                    () -> endWait(null), wish.blockMillis(), TimeUnit.MILLISECONDS);
        }
        CompletableFuture<Boolean> next = new CompletableFuture<>();
        ticket = next;
        awaited = 1;
        for (int index = 0; index < sources.size(); index++) {
            groups.lineUp(sources.get(index).stream(), partOf(index, pageBytes).asWaiter(next));
        }
    }

    /**
     * Leaves the lines. A take that has begun is waited for: its entries have to reach the client.
     */
    private void endWait(@Nullable String reason) {
        if (mayWait && error == null) {
            error = reason;
        }
        mayWait = false;
        CompletableFuture<Boolean> current = ticket;
        if (current != null && current.complete(false)) {
            post(0, Result.NOTHING);
        }
    }

    private void finish() {
        ScheduledFuture<?> timer = deadline;
        if (timer != null) {
            timer.cancel(false);
        }
        String problem = error;
        if (problem != null && taken.isEmpty()) {
            reply.fail(problem);
            reply.finish(null);
            return;
        }
        // A history is shown even if it is empty, but not as empty if it was left for the next
        // call.
        int[] shown =
                IntStream.range(0, sources.size())
                        .filter(index ->
                                taken.containsKey(index)
                                        || (sources.get(index).after() != null
                                                && !ready.get(index)
                                                && problem == null))
                        .toArray();
        reply.finish(shown.length == 0 ? null : encode(shown));
    }

    private Frames encode(int[] indexes) {
        Frames frames = reply.newFrames();
        RespWriter out = reply.writerTo(frames);
        boolean isMap = out.version() == RespVersion.RESP3;
        if (isMap) {
            out.mapHeader(indexes.length);
        } else {
            out.arrayHeader(indexes.length);
        }
        for (int index : indexes) {
            if (!isMap) {
                out.arrayHeader(2);
            }
            out.bulk(sources.get(index).stream().utf8());
            Frames entries = taken.get(index);
            if (entries == null) {
                out.arrayHeader(0);
            } else {
                out.frames(entries);
                entries.release();
            }
        }
        return frames;
    }

    private final class Part implements Completion {
        private final int index;
        private final Result result;

        Part(int index, Result result) {
            this.index = index;
            this.result = result;
        }

        @Override
        public void onEventLoop() {
            onResult(index, result);
        }

        @Override
        public int heldBytes() {
            return result.entries() == null ? 0 : result.entries().heldBytes();
        }

        @Override
        public ClientConnection connection() {
            return connection;
        }
    }
}
