package io.sierra.consumers.streamgroups;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;

import io.sierra.consumers.streamgroups.GroupRequestLog.Event;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether all consumer groups of a stream have been deleted, without loading their state.
 * It reads the groups' {@link GroupRequestLog} backward, as far as the snapshot from which {@link
 * GroupRequestLogReplayer} would start. For a group in use, it ends after a few events. Single use.
 */
final class DeletedGroupProbe {
    /**
     * Requests that were in flight can follow the deletion of their group. This many events for
     * groups without a later deletion count as proof that a group exists.
     */
    private static final int MAX_LATE_EVENTS = 32;

    private final ListedStream log;
    private final EventReader reader;
    private final long maxBytes;

    /** The groups that the events read so far delete. */
    private final Set<String> deleted = new HashSet<>();

    private final List<Event> page = new ArrayList<>();
    private long pageBytes;
    private int lateEvents;
    private boolean mayHaveGroups;

    /** The snapshot that covers most of the log, among those read so far. */
    private @Nullable StreamGroupsState start;

    /** A log with an event or a snapshot above {@code maxBytes} counts as having groups. */
    DeletedGroupProbe(ListedStream log, EventReader reader, long maxBytes) {
        this.log = log;
        this.reader = reader;
        this.maxBytes = maxBytes;
    }

    /** Returns true if no group exists at the listed version of the log; false if in doubt. */
    boolean areAllDeleted() throws IOException {
        long watermark = reader.watermark(log.partitionId());
        long next = log.lastVersion();
        while (next != ScanRange.NO_MORE && next >= startVersion() && !mayHaveGroups) {
            page.clear();
            pageBytes = 0;
            next =
                    reader.scanStream(
                            log.streamId(),
                            log.partitionKey(),
                            new ScanRange(startVersion(), next, /* isBackwards= */ true),
                            MAX_LATE_EVENTS,
                            watermark,
                            this::addToPage);
            for (Event event : page) {
                if (!mayHaveGroups && event.version() >= startVersion()) {
                    read(event);
                }
            }
        }
        boolean isEmpty =
                start == null
                        ? !deleted.isEmpty()
                        : deleted.containsAll(start.lists().groups().keySet());
        return isEmpty && !mayHaveGroups && isUnchanged();
    }

    /** A later snapshot may have allowed a trim of the events that the probe needed. */
    private boolean isUnchanged() throws IOException {
        long watermark = reader.watermark(log.partitionId());
        return reader.streamVersion(log.streamId(), log.partitionKey(), watermark)
                == log.lastVersion();
    }

    private long startVersion() {
        return start == null ? 0 : start.end();
    }

    private boolean addToPage(EventView event) {
        byte[] name = event.storedName();
        boolean isSnapshot = Arrays.equals(name, StoredGroupRequestLog.SNAPSHOT);
        if (event.payloadLengthBytes() > maxBytes) {
            mayHaveGroups = true;
        } else if (isSnapshot || Arrays.equals(name, StoredGroupRequestLog.REQUESTS)) {
            page.add(new Event(event.streamVersion(), isSnapshot, payloadOf(event)));
            pageBytes += event.payloadLengthBytes();
        } else {
            page.add(new Event(event.streamVersion(), /* isSnapshot= */ false, new byte[0]));
        }
        // Older events are usually irrelevant after a snapshot.
        return !mayHaveGroups && !isSnapshot && pageBytes < maxBytes;
    }

    private void read(Event event) throws IOException {
        if (event.isSnapshot()) {
            readSnapshot(event);
            return;
        }
        GroupRequestBatch batch = GroupRequestBatch.decode(event.payload());
        List<GroupRequest> requests = batch == null ? List.of() : batch.all();
        boolean isLate = requests.isEmpty();
        for (GroupRequest request : requests.reversed()) {
            if (request instanceof GroupRequest.Destroy) {
                deleted.add(request.group());
            } else if (!deleted.contains(request.group())) {
                mayHaveGroups |= request instanceof GroupRequest.Create;
                isLate = true;
            }
        }
        mayHaveGroups |= isLate && ++lateEvents == MAX_LATE_EVENTS;
    }

    private void readSnapshot(Event event) throws IOException {
        try {
            StreamGroupsState snapshot = GroupRequestLogReplayer.decode(event, this::reserve);
            if (snapshot != null && snapshot.end() > startVersion()) {
                start = snapshot;
            }
        } catch (StateMemoryExceededException _) {
            mayHaveGroups = true;
        }
    }

    private void reserve(long bytes) {
        if (bytes > maxBytes) {
            throw new StateMemoryExceededException("OOM the snapshot is too large to probe", bytes);
        }
    }
}
