package io.sierra.consumers.streamgroups;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads and appends to the {@link GroupRequestLog} of one stream's consumer groups, which is the
 * log of their reads and acknowledgements, in the event store. Not thread-safe.
 */
record StoredGroupRequestLog(Node node, GroupStreamView stream, GroupMemoryReservation memory)
        implements GroupRequestLog {
    static final byte[] REQUESTS = RedisGroupStateStreams.REQUESTS.getBytes(StandardCharsets.UTF_8);
    static final byte[] SNAPSHOT = RedisGroupStateStreams.SNAPSHOT.getBytes(StandardCharsets.UTF_8);

    private static final EventSelection SNAPSHOTS =
            new EventSelection(Long.MIN_VALUE, Long.MAX_VALUE, List.of(SNAPSHOT));

    /** Memory use of an event in a page, excluding its payload. */
    private static final int EVENT_BYTES = 64;

    @Override
    public long endVersion() {
        return stream.logEnd();
    }

    @Override
    public void refreshFromLeader() throws IOException {
        stream.refreshFromLeader();
    }

    @Override
    public List<Event> read(long first, long end) throws IOException {
        List<Event> events = new ArrayList<>();
        long[] bytes = {0};
        stream.scan(
                stream.logId(),
                new ScanRange(first, end - 1, /* isBackwards= */ false),
                event -> {
                    bytes[0] += EVENT_BYTES + event.payloadLengthBytes();
                    events.add(eventOf(event, bytes[0]));
                    return bytes[0] < memory.maxPageBytes();
                });
        return events;
    }

    @Override
    public @Nullable Event lastSnapshot(long first, long end) throws IOException {
        @Nullable Event[] found = {null};
        stream.scan(
                stream.logId(),
                new ScanRange(first, end - 1, /* isBackwards= */ true, SNAPSHOTS),
                event -> {
                    found[0] = eventOf(event, event.payloadLengthBytes());
                    return false;
                });
        return found[0];
    }

    /** Copies an event, with which its page has {@code pageBytes}. */
    private Event eventOf(EventView event, long pageBytes) {
        byte[] name = event.storedName();
        boolean isSnapshot = Arrays.equals(name, SNAPSHOT);
        boolean isOwn = isSnapshot || Arrays.equals(name, REQUESTS);
        if (isOwn) {
            memory.requirePage(pageBytes);
        }
        return new Event(event.streamVersion(), isSnapshot, isOwn ? payloadOf(event) : new byte[0]);
    }

    /** Builds the append of a log event. A null {@code id} is generated. */
    Command.Append appendOf(byte[] name, @Nullable EventId id, byte[] payload) {
        return new Command.Append(
                stream.key(),
                new NewEvent(
                        stream.logId(),
                        name,
                        id,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        payload,
                        /* metadata= */ new byte[0]));
    }

    /** Appends an event and waits for the commit; returns the event's version. */
    long append(byte[] name, byte[] payload) {
        return append(appendOf(name, /* id= */ null, payload));
    }

    /** Returns true if the store already uses trims, so that a trim enables no format feature. */
    boolean mayTrim() {
        return node.features().contains(FormatFeatures.EXPIRED);
    }

    void trim(long firstVersion) throws IOException {
        int partitionId = node.partitioning().partitionOf(stream.key());
        NewTombstone tombstone =
                ExpiryTombstoneFactory.createTrim(
                        node.reader(),
                        partitionId,
                        stream.logId(),
                        stream.key(),
                        stream.watermark(),
                        firstVersion,
                        /* id= */ null,
                        /* user= */ null);
        if (tombstone != null) {
            var _ = append(new Command.Append(tombstone.partitionKey(), tombstone.event()));
        }
    }

    private long append(Command.Append command) {
        return switch (BlockingAppend.append(node, command)) {
            case AppendResult.Appended appended -> appended.events().getFirst().streamVersion();
            case AppendResult.Refused(var failure) -> throw new CommandRejectedException(failure);
        };
    }
}
