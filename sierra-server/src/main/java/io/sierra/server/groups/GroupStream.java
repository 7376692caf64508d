package io.sierra.server.groups;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.OwnEvents;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stream {@code $group-<name>}, whose last event is the state of the group. Whoever changes the
 * state names the version that the change rests on, so of two changes at a time one is made anew.
 */
final class GroupStream {
    private static final Logger LOG = LoggerFactory.getLogger(GroupStream.class);

    static final String PREFIX = OwnStreams.GROUP_PREFIX;

    private static final byte[] CHANGED = OwnEvents.GROUP_CHANGED.getBytes(StandardCharsets.UTF_8);
    private static final byte[] DELETED = OwnEvents.GROUP_DELETED.getBytes(StandardCharsets.UTF_8);

    static final List<byte[]> NAMES = List.of(CHANGED, DELETED);

    private static final EventSelection STATES =
            new EventSelection(Long.MIN_VALUE, Long.MAX_VALUE, NAMES);

    /** Attempts to write a change while other nodes write theirs. */
    static final int MAX_ATTEMPTS = 100;

    private static final long PAUSE_MILLIS = 10;
    private static final long NONE = -1;

    private final Node node;
    private final StreamId streamId;
    private final int partitionId;

    /** End of the partition when it was last looked at. */
    private long lookedAt = NONE;

    private long version = NONE;
    private @Nullable Group group;

    GroupStream(Node node, StreamId streamId) {
        this.node = node;
        this.streamId = streamId;
        this.partitionId = node.partitioning().partitionOf(streamId.defaultPartitionKey());
    }

    int partitionId() {
        return partitionId;
    }

    /**
     * Id of a group's stream.
     *
     * @throws IllegalArgumentException if a group cannot have this name; the message says why
     */
    static StreamId idOf(String group) {
        if (group.isEmpty()) {
            throw new IllegalArgumentException("group name must not be empty");
        }
        return StreamId.of(PREFIX + group);
    }

    StreamId streamId() {
        return streamId;
    }

    /** Version that the next event gets if nobody else is faster. */
    long nextVersion() {
        return version + 1;
    }

    /** The state as it was last read or written; null if there is no group. */
    @Nullable Group group() {
        return group;
    }

    /** Asks other nodes for the end of the partition, which this one may not have heard of. */
    void findLatest() throws GroupException {
        findLatest(node, partitionId);
    }

    static void findLatest(Node node, int partitionId) throws GroupException {
        Failure failure = node.awaitLatestEnd(partitionId);
        if (failure != null) {
            throw new GroupException(failure);
        }
    }

    /** Reads the state if anything was appended to the partition. */
    void refresh() throws IOException {
        refresh(node.reader());
    }

    void refresh(EventReader reader) throws IOException {
        long end = reader.watermark(partitionId);
        if (end == lookedAt) {
            return;
        }
        long last = reader.streamVersion(streamId, streamId.defaultPartitionKey(), end);
        if (last > version) { // readers may not see yet what was written here
            readNewest(reader, last, end);
            version = last;
        }
        lookedAt = end;
    }

    /** Takes the newest state up to a version. Clients may have appended other events behind it. */
    private void readNewest(EventReader reader, long last, long end) throws IOException {
        boolean[] isFound = {false};
        long next = last;
        while (!isFound[0] && next > version) {
            next =
                    reader.scanStream(
                            streamId,
                            streamId.defaultPartitionKey(),
                            new ScanRange(version + 1, next, /* isBackwards= */ true, STATES),
                            /* count= */ 1,
                            end,
                            event -> {
                                isFound[0] = read(event);
                                return false;
                            });
        }
    }

    /** Takes the state in an event; false if it has none, as a client has made it up. */
    private boolean read(EventView event) {
        try {
            group = stateIn(event, node.partitioning().partitionCount());
            return true;
        } catch (IOException e) {
            LOG.debug(
                    "event {} of {} is not a valid consumer group state: {}",
                    event.streamVersion(),
                    streamId,
                    e.toString());
            return false;
        }
    }

    /** Whether a group would take an event for its state. */
    static boolean hasState(EventView event, int partitions) {
        try {
            var _ = stateIn(event, partitions);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static @Nullable Group stateIn(EventView event, int partitions) throws IOException {
        byte[] payload = new byte[event.payloadLengthBytes()];
        event.copyPayload(payload, 0);
        Group state = payload.length == 0 ? null : GroupText.read(payload);
        if (state != null && state.partitions().size() != partitions) {
            throw new IOException(
                    "the checkpoint does not have exactly " + partitions + " partitions");
        }
        return state;
    }

    /**
     * Changes the state, if there is a group.
     *
     * @param change returns what it is given if there is nothing to change
     */
    void change(UnaryOperator<Group> change) throws GroupException, IOException {
        for (int i = 0; i < MAX_ATTEMPTS; i++) {
            refresh();
            Group known = group;
            Group next = known == null ? null : change.apply(known);
            if (next == null || next.equals(known) || wrote(next)) {
                return;
            }
        }
        throw tooManyChanges();
    }

    /**
     * Writes a state that rests on {@link #group}, or null: there is no group any more.
     *
     * @return false if somebody else was faster
     */
    boolean wrote(@Nullable Group changed) throws GroupException {
        Failure failure = write(changed);
        if (failure != null && !(failure instanceof Failure.WrongExpectedVersion)) {
            throw new GroupException(failure);
        }
        if (failure != null) {
            try {
                Thread.sleep(PAUSE_MILLIS); // the other event arrives here any moment
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
        return failure == null;
    }

    static GroupException tooManyChanges() {
        return new GroupException(
                "TRYAGAIN the consumer group is being changed concurrently, try again");
    }

    private @Nullable Failure write(@Nullable Group changed) {
        NewEvent event =
                new NewEvent(
                        streamId,
                        changed == null ? DELETED : CHANGED,
                        /* id= */ null,
                        version == NONE ? ExpectedVersion.empty() : ExpectedVersion.at(version),
                        NewEvent.NOW,
                        changed == null ? new byte[0] : GroupText.write(changed),
                        /* metadata= */ new byte[0]);
        Command.Append command = new Command.Append(streamId.defaultPartitionKey(), event);
        return switch (BlockingAppend.to(node, command)) {
            case Appended appended -> {
                version = appended.events().getFirst().streamVersion();
                group = changed;
                yield null;
            }
            case Refused(var failure) -> failure;
        };
    }
}
