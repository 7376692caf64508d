package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.GroupRequest;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.streamgroups.SingleStreamGroupRead.Delivered;
import io.sierra.server.commands.streamgroups.SingleStreamGroupRead.Failed;
import io.sierra.server.commands.streamgroups.SingleStreamGroupRead.Mode;
import io.sierra.server.commands.streamgroups.SingleStreamGroupRead.Probed;
import io.sierra.server.commands.streamgroups.SingleStreamGroupRead.Result;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.ConnectionServices;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.PrimitiveIterator;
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
    /** Maximum number of streams that one command reads from, or has calls in flight to. */
    private static final int MAX_STREAMS_PER_READ = 100;

    private final ReadGroupArguments args;
    private final GroupCallReply reply;
    private final StreamRoundRobin rotation;
    private final ClientConnection connection;
    private final InFlightGroupCalls calls;
    private final StreamGroupManager groups;
    private final ConnectionServices frontEnd;
    private final StalenessGuard guard;
    private final Runnable onIsolated = this::onIsolated;

    /** Emptied at the end, because wait queues refer to a finished call for a while. */
    private List<RequestedStream> sources;

    /** The indexes of the streams that have entries, each with the size of its first entry. */
    private final NavigableMap<Integer, Long> ready = new TreeMap<>();

    /** The indexes of the streams whose group lacks the consumer. */
    private final BitSet unregistered = new BitSet();

    /** The encoded entries, by stream index. */
    private final Map<Integer, RespBuffer> taken = new HashMap<>();

    /** The indexes of the streams to which the current step has yet to submit a call. */
    private PrimitiveIterator.OfInt unsubmitted = IntStream.empty().iterator();

    private Mode mode = Mode.READ;
    private GroupRequest.Take take;
    private int pendingResults;

    /** The error of the first stream that failed, in command order, and that stream's index. */
    private @Nullable String error;

    private int errorIndex;
    private boolean mayWait;
    private @Nullable ScheduledFuture<?> deadline;

    /** Completed to end the current blocking wait; null before the first wait. */
    private @Nullable CompletableFuture<Boolean> ticket;

    ReadGroupExecution(
            ReadGroupArguments args,
            List<RequestedStream> sources,
            GroupCallReply reply,
            StreamRoundRobin rotation,
            CommandDispatcher client) {
        this.args = args;
        this.sources = sources;
        this.reply = reply;
        this.rotation = rotation;
        this.connection = client.connection();
        this.calls = InFlightGroupCalls.of(client);
        this.groups = client.commands().streamGroups();
        this.frontEnd = client.connectionServices();
        this.guard = client.stalenessGuard();
        this.take = takeFor(/* streamCount= */ 1);
        this.mayWait =
                args.blockMillis() != GroupRequest.NONE
                        && !connection.isInputClosed()
                        && sources.stream().allMatch(source -> source.after() == null);
    }

    /** Returns the request for one of several streams, which get equal shares of the page. */
    private GroupRequest.Take takeFor(int streamCount) {
        return args.take(frontEnd.options().reads().pageBytes() / streamCount);
    }

    void start() {
        calls.onBlocking(this::endWait);
        Failure cutOff = guard.isolationFailure();
        if (cutOff != null) {
            connection.resumeAfter(() -> fail(ErrorReplies.of(cutOff)));
            return;
        }
        if (sources.size() == 1) {
            submit(Mode.READ, IntStream.of(0));
            return;
        }
        List<StreamId> streams = sources.stream().map(RequestedStream::stream).toList();
        GroupRequest.Take probe = take;
        Thread.startVirtualThread(() -> {
            Runnable next = () -> probeAllBut(new BitSet());
            try {
                BitSet empty = groups.findStreamsWithoutEntries(streams, probe);
                next = () -> probeAllBut(empty);
            } catch (CommandRejectedException e) {
                next = () -> fail(e.errorReply());
            } finally {
                connection.resumeAfter(next);
            }
        });
    }

    private void fail(String text) {
        error = text;
        finish();
    }

    private void probeAllBut(BitSet empty) {
        submit(
                Mode.PROBE,
                IntStream.range(0, sources.size())
                        .filter(index -> !empty.get(index) || sources.get(index).after() != null));
    }

    private void submit(Mode newMode, IntStream indexes) {
        mode = newMode;
        unsubmitted = indexes.iterator();
        proceed();
    }

    /** Submits more calls of the current step, or begins the next step if all are answered. */
    private void proceed() {
        while (error == null && pendingResults < MAX_STREAMS_PER_READ && unsubmitted.hasNext()) {
            int index = unsubmitted.nextInt();
            pendingResults++;
            groups.submit(sources.get(index).stream(), callFor(index));
        }
        if (pendingResults > 0) {
            return;
        }
        if (error != null || !taken.isEmpty()) {
            finish();
        } else if (mode == Mode.PROBE && !unregistered.isEmpty()) {
            submit(Mode.REGISTER, unregistered.stream());
        } else if (!ready.isEmpty()) {
            int[] indexes = nextReady();
            take = takeFor(indexes.length);
            submit(Mode.READ, IntStream.of(indexes));
        } else if (mayWait) {
            block();
        } else {
            finish();
        }
    }

    private SingleStreamGroupRead callFor(int index) {
        return new SingleStreamGroupRead(
                sources.get(index), take, mode, reply, result -> post(index, result));
    }

    /** Posts a result to the event loop. May be called from any thread. */
    private void post(int index, Result result) {
        connection.resumeAfter(
                result instanceof Delivered(RespBuffer entries) ? entries.heldBytes() : 0,
                () -> onResult(index, result));
    }

    private void onResult(int index, Result result) {
        ready.remove(index);
        switch (result) {
            case Probed(long firstEntryBytes, boolean lacksConsumer) -> {
                if (firstEntryBytes > 0) {
                    ready.put(index, firstEntryBytes);
                }
                if (mode == Mode.PROBE) {
                    unregistered.set(index, lacksConsumer);
                }
            }
            case Delivered(RespBuffer entries) -> taken.put(index, entries);
            case Failed(String text) -> {
                if (error == null || index < errorIndex) {
                    error = text;
                    errorIndex = index;
                }
            }
        }
        pendingResults--;
        proceed();
    }

    /**
     * Returns the streams to read, starting after the stream at which the previous call stopped.
     * Each stream delivers at least one entry, whatever its share of the page.
     */
    private int[] nextReady() {
        if (ready.size() == 1) {
            return new int[] {ready.firstKey()};
        }
        int slot = rotation.slotOf(args.group(), sources);
        int start = rotation.start(slot);
        List<Integer> order = new ArrayList<>(ready.tailMap(start).keySet());
        order.addAll(ready.headMap(start).keySet());
        long freeBytes = ReplySizeLimit.entryBytes(frontEnd.options());
        int count = 0;
        for (int index : order) {
            freeBytes -= Objects.requireNonNull(ready.get(index));
            if (count == MAX_STREAMS_PER_READ || (count > 0 && freeBytes < 0)) {
                rotation.setStart(slot, index);
                break;
            }
            count++;
        }
        return order.stream().limit(count).mapToInt(Integer::intValue).toArray();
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
        guard.addIsolationListener(onIsolated);
        mode = Mode.READ;
        take = takeFor(/* streamCount= */ 1);
        pendingResults = 1;
        for (int index = 0; index < sources.size() && !next.isDone(); index++) {
            groups.enqueueBlockedConsumer(
                    sources.get(index).stream(), callFor(index).asWaiter(next));
        }
        frontEnd.metrics().setBlocked(connection.session().id(), /* isBlocked= */ true);
    }

    /** May be called from any thread. */
    private void onIsolated() {
        connection.resumeAfter(() -> endWait(ErrorReplies.of(new Failure.NoMajority())));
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
        if (ticket != null) {
            guard.removeIsolationListener(onIsolated);
            frontEnd.metrics().setBlocked(connection.session().id(), /* isBlocked= */ false);
        }
        String problem = error;
        if (problem != null && taken.isEmpty()) {
            reply.fail(problem);
        }
        // Reply with a stream whose pending entries were read, even if there were none.
        int[] shown =
                IntStream.range(0, sources.size())
                        .filter(index ->
                                taken.containsKey(index)
                                        || (sources.get(index).after() != null
                                                && !ready.containsKey(index)
                                                && problem == null))
                        .toArray();
        reply.finish(shown.length == 0 ? null : encode(shown));
        sources = List.of();
        taken.clear();
    }

    private RespBuffer encode(int[] indexes) {
        RespBuffer frames = reply.newFrames();
        RespWriter out = reply.writerTo(frames);
        boolean isMap = out.version() == RespVersion.RESP3;
        if (isMap) {
            out.writeMapHeader(indexes.length);
        } else {
            out.writeArrayHeader(indexes.length);
        }
        for (int index : indexes) {
            if (!isMap) {
                out.writeArrayHeader(2);
            }
            out.writeBulkString(sources.get(index).stream().utf8());
            RespBuffer entries = taken.get(index);
            if (entries == null) {
                out.writeArrayHeader(0);
            } else {
                out.writeFrames(entries);
                entries.release();
            }
        }
        return frames;
    }
}
