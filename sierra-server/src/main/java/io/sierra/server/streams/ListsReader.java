package io.sierra.server.streams;

import io.sierra.server.streams.RequestLog.Event;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a node's {@link PendingLists} at the end of their log. Used by one thread. */
final class ListsReader {
    private static final Logger LOG = LoggerFactory.getLogger(ListsReader.class);

    /** Room of an event on the disk besides its payload, about. */
    private static final int EVENT_BYTES = 200;

    /** Number of transactions whose acknowledgements are remembered for their replies. */
    private static final int REMEMBERED = 4096;

    private final String name;
    private final RequestLog log;
    private final SequencedMap<Long, Long> acknowledgedByVersion = new LinkedHashMap<>();
    private PendingLists lists = new PendingLists();

    /** First version that is not applied. */
    private long position;

    private long snapshotEnd;
    private long snapshotBytes;
    private long bytesSinceSnapshot;
    private long disagreements;

    /** A reader of the log with this name, which has read nothing. */
    ListsReader(String name, RequestLog log) {
        this.name = name;
        this.log = log;
    }

    PendingLists lists() {
        return lists;
    }

    long position() {
        return position;
    }

    /** Number of snapshots that differed from these lists. */
    long disagreements() {
        return disagreements;
    }

    /** Number of entries that the transaction with this event acknowledged; null if not known. */
    @Nullable Long acknowledgedAt(long version) {
        return acknowledgedByVersion.get(version);
    }

    /** Applies all events that can be read. */
    void catchUp() throws IOException {
        if (position == 0 && log.end() > 0) {
            skipToSnapshot();
        }
        readUpTo(log.end());
    }

    /**
     * Applies the events up to one that this node has appended, and that one.
     *
     * @return its outcomes; null if the log was trimmed beyond it meanwhile
     */
    @Nullable List<Outcome> applyOwn(long version, Requests own, int payloadBytes)
            throws IOException {
        readUpTo(version);
        return position == version ? apply(own, payloadBytes) : null;
    }

    private void readUpTo(long end) throws IOException {
        while (position < end) {
            if (end > log.end()) {
                throw new IOException(
                        "the latest events of " + name + " have not reached this node yet");
            }
            List<Event> events = log.read(position, end);
            long first = events.isEmpty() ? end : events.getFirst().version();
            if (first > position) {
                passGap(first);
                continue;
            }
            for (Event event : events) {
                if (event.version() == position) {
                    apply(event);
                }
            }
        }
    }

    private void passGap(long gapEnd) throws IOException {
        log.findLatest(); // the snapshot that allowed the trimming may be new
        if (!skipToSnapshot()) {
            LOG.warn(
                    "versions {} to {} of {} are missing: the consumer group changes in those"
                            + " events are skipped",
                    position,
                    gapEnd - 1,
                    name);
            position = gapEnd;
        }
    }

    /** Goes on from the snapshot that reaches furthest; returns false if none is ahead. */
    private boolean skipToSnapshot() throws IOException {
        long before = position;
        // The last snapshot need not be the best: its node may have lagged.
        Event event = log.lastSnapshot(position, log.end());
        while (event != null) {
            Snapshot snapshot = decode(event);
            if (snapshot != null && snapshot.end() > position) {
                lists = snapshot.lists();
                position = snapshot.end();
                snapshotEnd = position;
            }
            event = log.lastSnapshot(position, event.version());
        }
        return position > before;
    }

    private static @Nullable Snapshot decode(Event event) throws IOException {
        Snapshot snapshot = Snapshot.decode(event.payload());
        // An import may have given the events lower versions.
        return snapshot == null || snapshot.end() <= event.version()
                ? snapshot
                : new Snapshot(event.version(), snapshot.lists());
    }

    private void apply(Event event) throws IOException {
        Requests requests = event.isSnapshot() ? null : Requests.decode(event.payload());
        if (requests != null) {
            var _ = apply(requests, event.payload().length);
            return;
        }
        if (event.isSnapshot()) {
            onSnapshot(event);
        }
        position++;
    }

    private List<Outcome> apply(Requests requests, int payloadBytes) {
        List<Outcome> outcomes = lists.apply(position, requests);
        if (requests.millis() == Requests.IN_TRANSACTION && !outcomes.isEmpty()) {
            acknowledgedByVersion.put(position, outcomes.getFirst().count());
            if (acknowledgedByVersion.size() > REMEMBERED) {
                acknowledgedByVersion.pollFirstEntry();
            }
        }
        bytesSinceSnapshot += EVENT_BYTES + payloadBytes;
        position++;
        return outcomes;
    }

    /** Compares the lists with those that a node would have that begins at this snapshot. */
    private void onSnapshot(Event event) throws IOException {
        Snapshot snapshot = decode(event);
        if (snapshot == null) {
            return;
        }
        snapshotBytes = event.payload().length;
        bytesSinceSnapshot = 0;
        if (snapshot.end() <= snapshotEnd) {
            return;
        }
        snapshotEnd = snapshot.end();
        PendingLists theirs = snapshot.lists();
        if (replay(theirs, snapshot.end()) && new Snapshot(position, theirs).digest() != digest()) {
            LOG.error(
                    "the snapshot at version {} of {} differs from the groups in this node's"
                            + " memory; continuing from the snapshot",
                    position,
                    name);
            disagreements++;
            lists = theirs;
        }
    }

    /** Brings other lists from a version up to the position; false if events are gone. */
    private boolean replay(PendingLists other, long first) throws IOException {
        long next = first;
        while (next < position) {
            List<Event> events = log.read(next, position);
            if (events.isEmpty() || events.getLast().version() != next + events.size() - 1) {
                return false;
            }
            for (Event event : events) {
                Requests requests = event.isSnapshot() ? null : Requests.decode(event.payload());
                if (requests != null) {
                    var _ = other.apply(event.version(), requests);
                }
            }
            next += events.size();
        }
        return true;
    }

    long digest() {
        return new Snapshot(position, lists).digest();
    }

    /** Whether the requests since the last snapshot outweigh it, and this minimum. */
    boolean needsSnapshot(long minBytes) {
        return bytesSinceSnapshot >= Math.max(minBytes, snapshotBytes);
    }

    /** The payload of a snapshot. The next one is needed later, even if this one is not stored. */
    byte[] takeSnapshot() {
        byte[] payload = new Snapshot(position, lists).encode();
        snapshotBytes = payload.length;
        bytesSinceSnapshot = 0;
        return payload;
    }
}
