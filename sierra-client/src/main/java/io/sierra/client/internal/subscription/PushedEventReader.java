package io.sierra.client.internal.subscription;

import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.history.CheckpointDivergenceCheck;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.PartitionKey;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Subscribes to events on one connection, and reads the events that the server pushes.
 *
 * <p>The server also reports positions past filtered events. Such a position takes effect only once
 * the last of those events is looked up and hashed for the checkpoint. The lookup uses the same
 * connection, so it sees the same history.
 */
final class PushedEventReader {
    private static final int WINDOW = 10_000;

    private final SubscriptionConnection link;
    private final SubscriptionCursor cursor;
    private final RespReader in;
    private final StalledSubscriptionDetector stalls;
    private final Runnable onCaughtUp;

    /** The handlers of the outstanding replies, in request order. */
    private final Queue<ReplyHandler> awaited = new ArrayDeque<>();

    /** Reported positions that wait for the next round of lookups. */
    private final Map<ScanTarget, Long> reported = new HashMap<>();

    /** The positions of the current round whose lookups are not yet sent. */
    private final Queue<Map.Entry<ScanTarget, Long>> round = new ArrayDeque<>();

    private int lookupsInFlight;
    private boolean isCaughtUpAfterRound;
    private boolean isCaughtUpAfterNextRound;
    private @Nullable String id;
    private long acknowledged = -1;
    private long readCount;
    private long caughtUpNanos = System.nanoTime() - SubscriptionConnection.CAUGHT_UP_NANOS;
    private boolean isCaughtUp;

    private interface ReplyHandler {
        void onReply(RespValue reply) throws IOException;
    }

    PushedEventReader(SubscriptionConnection link, Runnable onCaughtUp) {
        this.link = link;
        this.cursor = link.cursor();
        this.in = link.server().reader();
        this.stalls = new StalledSubscriptionDetector(cursor, link.partitions());
        this.onCaughtUp = onCaughtUp;
    }

    /**
     * Sends the subscribe command.
     *
     * @param isAll selects every partition of the store
     * @param key the only partition key whose gaps count; null for all
     */
    void subscribe(boolean isAll, @Nullable PartitionKey key) throws IOException {
        List<Object> words = new ArrayList<>();
        String stream = cursor.scope.stream();
        if (stream == null) {
            String set =
                    link.partitions().stream()
                            .map(String::valueOf)
                            .collect(Collectors.joining(","));
            Map<Integer, Long> positions = new HashMap<>(cursor.positions().next());
            if (!isAll) {
                positions.keySet().retainAll(link.partitions());
            }
            words.addAll(List.of("EPSUB", isAll ? "*" : set, "FROM"));
            if (!positions.isEmpty()) {
                words.add("MAP");
                positions.forEach((partition, sequence) -> words.add(partition + "=" + sequence));
                words.add("DEFAULT");
            }
            words.add(0);
        } else {
            words.addAll(List.of("ESUB", stream, "PARTITION_KEY", AppendRequest.keyOf(stream)));
            words.addAll(List.of("FROM", cursor.at(cursor.logOf(0)).position()));
        }
        words.addAll(List.of("WINDOW", WINDOW, "WITH", "CAUGHTUP"));
        words.addAll(List.of("HEARTBEAT", SubscriptionConnection.HEARTBEAT_MILLIS));
        StreamPrefixes prefixes = cursor.scope.prefixes();
        if (link.gaps().isOldNode) {
            prefixes = StreamPrefixes.of(prefixes.common());
        } else if (key != null) {
            words.addAll(List.of("PARTITION_KEY", key));
        }
        words.addAll(SubscriptionFilter.optionsOf(prefixes, link.names()));
        if (stream == null) {
            words.addAll(link.gaps().options(cursor.startMillis, /* isFeed= */ false));
        }
        send(words, link::requireSuccess);
    }

    private void send(List<Object> words, ReplyHandler handler) throws IOException {
        awaited.add(handler);
        link.send(words);
    }

    /** Waits for the next message, and returns true if it is a push. */
    boolean awaitPush() throws IOException {
        return in.peek() == '>';
    }

    /** Reads one push or reply. */
    void read() throws IOException {
        if (awaitPush()) {
            if (readCount != in.readCount()) {
                readCount = in.readCount();
                cursor.batch++;
            }
            readPush();
        } else {
            ReplyHandler handler = awaited.isEmpty() ? link::requireSuccess : awaited.remove();
            handler.onReply(in.read());
        }
    }

    private void readPush() throws IOException {
        long elements = in.number();
        String kind = in.text();
        if (id == null) {
            id = in.text();
        } else {
            in.skip();
        }
        switch (kind) {
            case "message" -> readEvent();
            case "caughtup", "heartbeat" -> readPositions(kind.equals("caughtup"));
            case "error" -> link.fail(in.text());
            default -> {
                for (long left = elements - 2; left > 0; left--) {
                    in.skip();
                }
            }
        }
    }

    private void readEvent() throws IOException {
        long number = in.number();
        cursor.deliver(StoredEvent.read(in));
        if (number - acknowledged >= WINDOW / 2) {
            acknowledged = number;
            send(List.of("EACK", String.valueOf(id), number), link::requireSuccess);
        }
        stalls.onEvent();
        isCaughtUp = false;
    }

    /** Reads a position update. All earlier events have been sent or filtered out. */
    private void readPositions(boolean justCaughtUp) throws IOException {
        for (long left = in.number(); left > 0; left--) {
            String name = in.text();
            ScanTarget log =
                    cursor.logOf(cursor.scope.stream() == null ? Integer.parseInt(name) : 0);
            long position = in.number();
            if (position > cursor.at(log).position()) {
                reported.put(log, position);
            }
        }
        long now = System.nanoTime();
        isCaughtUp |= justCaughtUp;
        if (justCaughtUp
                || (isCaughtUp && now - caughtUpNanos >= SubscriptionConnection.CAUGHT_UP_NANOS)) {
            caughtUpNanos = now;
            isCaughtUpAfterNextRound = true;
        }
        lookUp();
        List<Object> probe = stalls.nextProbe();
        if (probe != null) {
            send(probe, reply -> stalls.onReply(link.requireSuccess(reply)));
        }
    }

    /** Sends the next lookups, unless earlier ones are unanswered. */
    private void lookUp() throws IOException {
        while (lookupsInFlight == 0 && (!round.isEmpty() || startRound())) {
            while (!round.isEmpty() && lookupsInFlight < CheckpointDivergenceCheck.MAX_PIPELINED) {
                Map.Entry<ScanTarget, Long> next = round.remove();
                if (next.getValue() > cursor.at(next.getKey()).position()) {
                    lookupsInFlight++;
                    awaited.add(reply -> onLookup(next.getKey(), next.getValue(), reply));
                    link.server()
                            .write(
                                    CheckpointDivergenceCheck.lookup(
                                            next.getKey(), next.getValue() - 1));
                }
            }
            link.server().flush();
        }
    }

    /** Ends the current round and starts another. Returns false if there is nothing to do. */
    private boolean startRound() {
        if (isCaughtUpAfterRound) {
            onCaughtUp.run();
        }
        isCaughtUpAfterRound = isCaughtUpAfterNextRound;
        isCaughtUpAfterNextRound = false;
        reported.forEach((log, position) -> round.add(Map.entry(log, position)));
        reported.clear();
        return !round.isEmpty() || isCaughtUpAfterRound;
    }

    private void onLookup(ScanTarget log, long position, RespValue reply) throws IOException {
        lookupsInFlight--;
        if (!CheckpointDivergenceCheck.isTemporary(
                reply)) { // otherwise the next heartbeat tries again
            cursor.skipTo(
                    log,
                    AnchoredCheckpoint.START.advance(
                            position, CheckpointDivergenceCheck.hashIn(log, reply)));
        }
        lookUp();
    }
}
