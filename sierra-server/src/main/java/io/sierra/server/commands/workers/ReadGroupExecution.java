package io.sierra.server.commands.workers;

import io.sierra.server.commands.workers.StreamReadCall.Result;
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
 * Executes one {@code XREADGROUP}. With several streams, first probes which streams have entries,
 * then reads from those streams. If none has entries, blocks on all streams until one delivers.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class ReadGroupExecution {
    /** Maximum number of streams that one command reads from. */
    private static final int MAX_STREAMS_PER_READ = 100;

    private final ReadGroupArguments args;
    private final List<ReadGroupArguments.StreamSource> sources;
    private final GroupCallReply reply;
    private final ClientConnection connection;
    private final ClientCalls calls;
    private final StreamGroups groups;
    private final long pageBytes;

    /** Indexes of the streams that have entries. */
    private final BitSet ready = new BitSet();

    /** The encoded entries, by stream index. */
    private final SortedMap<Integer, Frames> taken = new TreeMap<>();

    private boolean isProbing;
    private int pendingResults;
    private @Nullable String error;
    private boolean mayWait;
    private @Nullable ScheduledFuture<?> deadline;

    /** Completed to end the current blocking wait; null before the first wait. */
    private @Nullable CompletableFuture<Boolean> ticket;

    ReadGroupExecution(
            ReadGroupArguments args,
            GroupCallReply reply,
            ClientCalls calls,
            StreamGroups groups,
            long pageBytes) {
        this.args = args;
        this.sources = args.sources();
        this.reply = reply;
        this.connection = reply.connection();
        this.calls = calls;
        this.groups = groups;
        this.pageBytes = pageBytes;
        this.mayWait =
                args.blockMillis() != GroupRequest.NONE
                        && !connection.inputEnded()
                        && sources.stream().allMatch(source -> source.after() == null);
    }

    void start() {
        calls.onBlocking(this::endWait);
        isProbing = sources.size() > 1;
        submit(IntStream.range(0, sources.size()).toArray());
    }

    private void submit(int[] indexes) {
        pendingResults = indexes.length;
        for (int index : indexes) {
            groups.submit(sources.get(index).stream(), partOf(index, pageBytes / indexes.length));
        }
    }

    private StreamReadCall partOf(int index, long bytes) {
        return new StreamReadCall(
                args, sources.get(index), bytes, isProbing, reply, result -> post(index, result));
    }

    /** Posts a result to the event loop. May be called from any thread. */
    private void post(int index, Result result) {
        connection.completions().completed(new ResultCompletion(index, result));
        connection.completions().flush();
    }

    private void onResult(int index, Result result) {
        ready.set(index, result.hasEntries());
        if (result.entries() != null) {
            taken.put(index, result.entries());
        }
        error = error == null ? result.error() : error;
        if (--pendingResults > 0) {
            return;
        }
        boolean takesNext = isProbing && error == null && !ready.isEmpty();
        isProbing = false;
        if (takesNext) {
            submit(nextReady());
        } else if (taken.isEmpty() && error == null && mayWait) {
            block();
        } else {
            finish();
        }
    }

    /** Returns the streams to read, starting after the last stream that served this client. */
    private int[] nextReady() {
        int start = calls.nextStream();
        int[] indexes =
                IntStream.concat(
                                ready.stream().filter(index -> index >= start),
                                ready.stream().filter(index -> index < start))
                        .limit(MAX_STREAMS_PER_READ)
                        .toArray();
        calls.setNextStream(indexes[indexes.length - 1] + 1);
        return indexes;
    }

    private void block() {
        if (ticket == null && args.blockMillis() > 0) {
            deadline =
                    connection
                            .eventLoop()
                            .schedule(
                                    () -> endWait(null), args.blockMillis(), TimeUnit.MILLISECONDS);
        }
        CompletableFuture<Boolean> next = new CompletableFuture<>();
        ticket = next;
        pendingResults = 1;
        for (int index = 0; index < sources.size(); index++) {
            groups.lineUp(sources.get(index).stream(), partOf(index, pageBytes).asWaiter(next));
        }
    }

    /** Stops blocking, but awaits a read in flight, whose entries must reach the client. */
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
        // Reply with a stream whose pending entries were read, even if there were none.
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

    private final class ResultCompletion implements Completion {
        private final int index;
        private final Result result;

        ResultCompletion(int index, Result result) {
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
