package io.sierra.server.groups;

import static io.sierra.storage.read.internal.EventViews.payloadOf;

import io.sierra.cluster.Node;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.OwnEvents;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.internal.SystemStream;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The system stream {@code $group-<name>}, whose last event is the state of a consumer group.
 * Concurrent changes are resolved by expected version and retried.
 */
final class GroupStateStream {
    private static final Logger LOG = LoggerFactory.getLogger(GroupStateStream.class);

    static final String PREFIX = OwnStreams.GROUP_PREFIX;

    private static final byte[] CHANGED = OwnEvents.GROUP_CHANGED.getBytes(StandardCharsets.UTF_8);
    private static final byte[] DELETED = OwnEvents.GROUP_DELETED.getBytes(StandardCharsets.UTF_8);

    static final List<byte[]> NAMES = List.of(CHANGED, DELETED);

    private static final EventSelection STATES =
            new EventSelection(Long.MIN_VALUE, Long.MAX_VALUE, NAMES);

    private static final Duration RETRY_BACKOFF = Duration.ofMillis(10);
    private static final long NONE = -1;

    /** Fixed, not derived from the heap, because every node must read what any node stores. */
    private static final int MAX_STATE_BYTES = 1 << 20;

    private static final int MAX_STATE_BYTES_PER_PARTITION = 128;

    private final Node node;
    private final StreamId streamId;
    private final SystemStream<GroupException> stream;

    private long version = NONE;
    private @Nullable Group group;
    private GroupOptions storedOptions = GroupOptions.DEFAULT;

    /** The options that the running change will store; null if the change has set none. */
    private @Nullable GroupOptions stagedOptions;

    /** The stored length of the newest state. */
    private int stateBytes;

    GroupStateStream(Node node, StreamId streamId) {
        this.node = node;
        this.streamId = streamId;
        this.stream =
                new SystemStream<>(
                        node,
                        streamId,
                        streamId.defaultPartitionKey(),
                        RETRY_BACKOFF,
                        GroupStateStream::toException);
    }

    Node node() {
        return node;
    }

    int partitionId() {
        return stream.partitionId();
    }

    /** Returns the id of a group's stream; throws IllegalArgumentException for a bad name. */
    static StreamId idOf(String group) {
        if (group.isEmpty()) {
            throw new IllegalArgumentException("group name must not be empty");
        }
        return StreamId.of(PREFIX + group);
    }

    StreamId streamId() {
        return streamId;
    }

    /** Returns the version of the next event, unless another node appends first. */
    long nextVersion() {
        return version + 1;
    }

    /**
     * Returns the state that was last read or written, or null if the group does not exist or
     * {@link #isTooLarge}.
     */
    @Nullable Group group() {
        return group;
    }

    GroupOptions options() {
        return stagedOptions == null ? storedOptions : stagedOptions;
    }

    /** Sets the options that are stored with a change. Call only from within that change. */
    void setOptions(GroupOptions options) {
        stagedOptions = options;
    }

    /** Returns the stored length of {@link #group}. */
    int loadedBytes() {
        return group == null ? 0 : stateBytes;
    }

    /** Returns true if the newest state was too large to load. The group can only be deleted. */
    boolean isTooLarge() {
        return stateBytes > maxStateBytes();
    }

    void requireLoaded() throws GroupException {
        if (isTooLarge()) {
            throw tooLarge(maxStateBytes(), "delete the group with EGROUP");
        }
    }

    private int maxStateBytes() {
        return maxStateBytes(node.partitioning().partitionCount());
    }

    private static int maxStateBytes(int partitions) {
        return MAX_STATE_BYTES + MAX_STATE_BYTES_PER_PARTITION * partitions;
    }

    private GroupException tooLarge(int limitBytes, String remedy) {
        return new GroupException(
                "OOM the state of consumer group '%s' exceeds the limit of %d bytes; %s"
                        .formatted(nameOf(streamId), limitBytes, remedy));
    }

    static String nameOf(StreamId streamId) {
        return streamId.toString().substring(PREFIX.length());
    }

    /** Waits until this node sees every committed event of the stream's partition. */
    void awaitLatest() throws GroupException {
        awaitLatest(node, partitionId());
    }

    static void awaitLatest(Node node, int partitionId) throws GroupException {
        Failure failure = node.awaitLatestEnd(partitionId);
        if (failure != null) {
            throw new GroupException(failure);
        }
    }

    /** Reloads the state if the partition has new events. */
    void refresh() throws IOException {
        refresh(node.reader());
    }

    void refresh(EventReader reader) throws IOException {
        var _ = stream.refresh(reader, watermark -> load(reader, watermark));
    }

    private void load(EventReader reader, long end) throws IOException {
        long last = reader.streamVersion(streamId, streamId.defaultPartitionKey(), end);
        if (last > version) { // readers may not see this object's own append yet
            readNewest(reader, last, end);
            version = last;
        }
    }

    /** Loads the newest state up to version {@code last}, skipping events that clients appended. */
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

    /** Loads the state from an event; returns false for an invalid event, which a client wrote. */
    private boolean read(EventView event) {
        try {
            int partitions = node.partitioning().partitionCount();
            group = fits(event, partitions) ? stateIn(event, partitions) : null;
            storedOptions =
                    group == null ? GroupOptions.DEFAULT : GroupText.readOptions(payloadOf(event));
            stateBytes = event.payloadLengthBytes();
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

    private static boolean fits(EventView event, int partitions) {
        return event.payloadLengthBytes() <= maxStateBytes(partitions);
    }

    /** Returns true if the event is a valid state, or counts as one because it is too large. */
    static boolean hasState(EventView event, int partitions) {
        if (!fits(event, partitions)) {
            return true;
        }
        try {
            var _ = stateIn(event, partitions);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static @Nullable Group stateIn(EventView event, int partitions) throws IOException {
        byte[] payload = payloadOf(event);
        Group state = payload.length == 0 ? null : GroupText.read(payload);
        if (state != null && state.partitions().size() != partitions) {
            throw new IOException(
                    "the checkpoint does not have exactly " + partitions + " partitions");
        }
        return state;
    }

    /** Changes the group, if it exists. Stores nothing if the change returns an equal state. */
    void change(UnaryOperator<Group> change) throws GroupException, IOException {
        update(() -> {
            Group known = group;
            Group next = known == null ? null : change.apply(known);
            return next == null || (next.equals(known) && options().equals(storedOptions))
                    ? null
                    : changeTo(next, maxStateBytes());
        });
    }

    /** Computes the next state of a group. Called again after a concurrent change. */
    interface Transition {
        /** Returns the state that follows {@code current}, which is null if there is no group. */
        Group apply(@Nullable Group current) throws GroupException, IOException;
    }

    /**
     * Stores a new state, and thereby creates the group if it does not exist. The state may reach
     * half of the size limit, which leaves room for stalled members and parked streams.
     */
    void createOrChange(Transition transition) throws GroupException, IOException {
        update(() -> {
            requireLoaded();
            return changeTo(transition.apply(group), maxStateBytes() / 2);
        });
    }

    private void update(SystemStream.Update<GroupException> update)
            throws GroupException, IOException {
        var _ =
                stream.compareAndAppend(() -> {
                    try {
                        refresh();
                        return update.prepare();
                    } finally {
                        stagedOptions = null;
                    }
                });
    }

    /** Deletes the group. Throws, without a retry, if the group changed since the last refresh. */
    void delete() throws GroupException, IOException {
        var _ =
                stream.compareAndAppend(
                        /* maxAttempts= */ 1, () -> changeTo(null, maxStateBytes()));
    }

    private SystemStream.Change changeTo(@Nullable Group next, int limitBytes)
            throws GroupException {
        GroupOptions options = next == null ? GroupOptions.DEFAULT : options().neededBy(next);
        byte[] state = next == null ? new byte[0] : GroupText.write(next, options);
        if (state.length > limitBytes) {
            throw tooLarge(limitBytes, "use fewer members, shorter client names or fewer NAMES");
        }
        return new SystemStream.Change(
                next == null ? OwnEvents.GROUP_DELETED : OwnEvents.GROUP_CHANGED,
                state,
                version,
                appendedVersion -> {
                    version = appendedVersion;
                    group = next;
                    storedOptions = options;
                    stateBytes = state.length;
                });
    }

    private static GroupException toException(Failure failure) {
        return failure instanceof Failure.WrongExpectedVersion
                ? new GroupException(
                        "TRYAGAIN the consumer group is being changed concurrently, try again")
                : new GroupException(failure);
    }
}
