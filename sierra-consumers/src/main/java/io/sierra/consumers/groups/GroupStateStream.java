package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.StoredGroup.Form;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamWriteGuard;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.SystemStream;
import io.sierra.storage.read.CheckpointStreamNaming;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Reads and updates a consumer group's state in the system stream {@code $group-<name>}. Updates
 * use optimistic concurrency, and are retried after a conflict with another node. Each event is a
 * complete state, unless the group has failed streams; see {@link IncrementalStateCodec}.
 */
final class GroupStateStream {

    static final String PREFIX = SystemStreams.GROUP_PREFIX;

    private static final Duration RETRY_BACKOFF = Duration.ofMillis(10);

    /** How long a writer may pause between two parts before other writers continue. */
    private static final long PART_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Only a state with more failed streams takes long enough to store that it needs a claim. */
    private static final int MAX_STREAMS_WITHOUT_CLAIM = 2_000;

    /**
     * An attempt that takes longer than this may lose every race against the other writers of a
     * busy group. After repeated conflicts, the writer of a large state calls {@link #tryClaim}
     * first.
     */
    private static final long SLOW_ATTEMPT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final int CONFLICTS_BEFORE_CLAIM = 3;

    private final Node node;
    private final StreamId streamId;
    private final SystemStream<GroupException> stream;

    private final GroupCache cache;
    private final ConsumerClock clock;
    private BiConsumer<ConsumerGroup, ConsumerGroup> listener = (_, _) -> {};

    /** The stream's last version, which may be a part or a client's event. */
    private long version = -1;

    /** The version that the last append with an unknown outcome has, or may still get. */
    private long uncertainVersion = -1;

    private StoredGroup stored = StoredGroup.NONE;
    private long writableNanos;

    /** The options that the running change will store; null if the change has set none. */
    private @Nullable GroupOptions stagedOptions;

    GroupStateStream(Node node, StreamId streamId, GroupCache cache, ConsumerClock clock) {
        this.clock = clock;
        this.writableNanos = clock.nanoTime();
        this.cache = cache;
        this.node = node;
        this.streamId = streamId;
        this.stream =
                new SystemStream<>(
                        node,
                        streamId,
                        streamId.defaultPartitionKey(),
                        RETRY_BACKOFF,
                        this::onRejected);
    }

    /** Passes the states before and after each change that this object stores to a listener. */
    void listen(BiConsumer<ConsumerGroup, ConsumerGroup> newListener) {
        listener = newListener;
    }

    Node node() {
        return node;
    }

    ConsumerClock clock() {
        return clock;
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
     * cannot be loaded.
     */
    @Nullable ConsumerGroup group() {
        return stored.group();
    }

    GroupOptions options() {
        GroupState state = stored.state();
        GroupOptions storedOptions = state == null ? GroupOptions.DEFAULT : state.options();
        return stagedOptions == null ? storedOptions : stagedOptions;
    }

    /** Sets the options that are stored with a change. Call only from within that change. */
    void setOptions(GroupOptions options) {
        stagedOptions = options;
    }

    StoredGroup stored() {
        return stored;
    }

    /** Returns true if no node can load the state. The group can only be deleted. */
    boolean isUnusable() {
        return stored.form() == Form.TEXT_TOO_LARGE || stored.form() == Form.SNAPSHOT_LOST;
    }

    void requireLoaded() throws GroupException {
        if (stored.form() == Form.TOO_MANY_STREAMS) {
            throw new GroupException(
                    "OOM consumer group '%s' has too many parked and delayed streams for this node; raise SIERRA_HEAP"
                            .formatted(nameOf(streamId)));
        }
        if (stored.form() == Form.SNAPSHOT_LOST) {
            throw new GroupException(
                    "ERR the checkpoints of consumer group '%s' are lost; delete the group with EGROUP, and choose its new start with FROM"
                            .formatted(nameOf(streamId)));
        }
        if (stored.form() == Form.TEXT_TOO_LARGE) {
            throw tooLarge(maxStateBytes(), "delete the group with EGROUP");
        }
    }

    private int maxStateBytes() {
        return GroupLoader.maxTextBytes(node.partitioning().partitionCount());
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

    static void awaitBarrier(Node node, int[] partitionIds) throws GroupException {
        Failure failure = node.readBarrier(partitionIds).join();
        if (failure != null) {
            throw new GroupException(failure);
        }
    }

    /** Reloads the state if the partition has new events. */
    void refresh() throws IOException {
        refresh(node.reader());
    }

    void refresh(EventReader reader) throws IOException {
        cache.load(
                streamId,
                cached -> stream.refresh(reader, watermark -> load(reader, watermark, cached)));
    }

    private void load(EventReader reader, long end, StoredGroup cached) throws IOException {
        long last = reader.streamVersion(streamId, streamId.defaultPartitionKey(), end);
        if (cached.version() > Math.max(last, version)
                && cache.isRecent(streamId, clock.nanoTime())) {
            stored = cached;
            version = cached.version();
        } else if (last > version) { // readers may not see this object's own append yet
            GroupLoader loader =
                    new GroupLoader(reader, streamId, end, node.partitioning().partitionCount());
            boolean isBeingWritten = loader.hasOnlyParts(last, last);
            if (!isBeingWritten || !loader.hasOnlyParts(version + 1, last)) {
                boolean isUseful = cached.version() > stored.version() && loader.contains(cached);
                setStored(loader.load(isUseful ? cached : stored, last));
            }
            version = last;
            writableNanos = clock.nanoTime() + (isBeingWritten ? PART_TIMEOUT_NANOS : 0);
        }
    }

    /**
     * Changes the group, if it exists. An unchanged state is normally not stored.
     *
     * <p>After an append with an unknown outcome, even an unchanged state is stored. The new record
     * takes the version that the earlier append expects, so that append cannot succeed later.
     * Otherwise, a join that has timed out could still add a member that its node has forgotten.
     */
    void change(UnaryOperator<ConsumerGroup> change) throws GroupException, IOException {
        update(() -> {
            boolean isCertain = version >= uncertainVersion;
            ConsumerGroup known = group();
            if (known == null) {
                return isCertain || tryStoreComplete(/* state= */ null, maxStateBytes());
            }
            ConsumerGroup next = change.apply(known);
            return (isCertain && new GroupState(next, options()).equals(stored.state()))
                    || tryStore(next, maxStateBytes());
        });
    }

    /** Computes the next state of a group. Called again after a concurrent change. */
    interface Transition {
        /** Returns the state that follows {@code current}, which is null if there is no group. */
        ConsumerGroup apply(@Nullable ConsumerGroup current) throws GroupException, IOException;
    }

    /**
     * Stores a new state, and thereby creates the group if it does not exist. The state may reach
     * half of the size limit, which leaves room for stalled members and parked streams.
     */
    void createOrChange(Transition transition) throws GroupException, IOException {
        update(() -> {
            requireLoaded();
            return tryStore(transition.apply(group()), maxStateBytes() / 2);
        });
    }

    /** Deletes the group. Throws, without a retry, if the group changed since the last refresh. */
    void delete() throws GroupException {
        if (!tryStoreComplete(/* state= */ null, maxStateBytes())) {
            throw conflict();
        }
    }

    private interface Attempt {
        /** Returns false after a concurrent change. */
        boolean run() throws GroupException, IOException;
    }

    private void update(Attempt attempt) throws GroupException, IOException {
        int conflicts = 0;
        boolean isSlow = false;
        while (conflicts < SystemStream.MAX_ATTEMPTS) {
            refresh();
            if (clock.nanoTime() - writableNanos >= 0) {
                long startNanos = clock.nanoTime();
                boolean claims =
                        isSlow
                                && conflicts >= CONFLICTS_BEFORE_CLAIM
                                && stored.failedCount() > MAX_STREAMS_WITHOUT_CLAIM;
                try {
                    if ((!claims || tryClaim()) && attempt.run()) {
                        return;
                    }
                } finally {
                    stagedOptions = null;
                }
                isSlow |= clock.nanoTime() - startNanos > SLOW_ATTEMPT_NANOS;
                conflicts++;
            }
            clock.sleep(RETRY_BACKOFF);
        }
        throw conflict();
    }

    /** Appends an empty part, which makes the other writers wait for this writer's next change. */
    private boolean tryClaim() throws GroupException {
        return tryAppend(
                IncrementalStateCodec.emptyPart(),
                CheckpointStreamNaming.encodeBaseVersion(stored.base()));
    }

    private boolean tryStore(ConsumerGroup group, int limitBytes) throws GroupException {
        ConsumerGroup previous = group();
        GroupState state =
                new GroupState(group, options().with(options().history().neededBy(group)));

        boolean isIncremental = state.failedCount() > 0;
        boolean isStored =
                isIncremental
                        ? tryStoreIncrement(state, limitBytes)
                        : tryStoreComplete(state, limitBytes);
        if (isStored && previous != null) {
            listener.accept(previous, group);
        }
        return isStored;
    }

    private boolean tryStoreComplete(@Nullable GroupState state, int limitBytes)
            throws GroupException {
        byte[] text =
                state == null ? new byte[0] : GroupStateCodec.write(state.group(), state.options());
        requireWithin(limitBytes, text);
        if (!tryAppend(text, /* metadata= */ new byte[0])) {
            return false;
        }
        setStored(
                StoredGroup.of(
                        version, text, Form.COMPLETE, state == null ? null : state.settled()));
        return true;
    }

    /** Stores a change, or a snapshot if the changes have outgrown the last snapshot. */
    private boolean tryStoreIncrement(GroupState state, int limitBytes) throws GroupException {
        GroupState previous = stored.state();
        if (previous == null || !state.group().members().equals(previous.group().members())) {
            requireWithin(limitBytes, GroupStateCodec.bytesOf(IncrementalStateCodec.headOf(state)));
        }
        GroupState origin =
                stored.roomBytes() > 0 && previous != null && state.hasSettingsOf(previous)
                        ? previous
                        : null;
        IncrementalStateCodec records =
                origin == null
                        ? IncrementalStateCodec.snapshot(state)
                        : IncrementalStateCodec.change(stored.version(), origin, state);
        long base = origin == null ? nextVersion() : stored.base();
        long bytes = 0;
        byte[] payload;
        do {
            payload = records.next();
            bytes += payload.length;
            requireWithin(maxStateBytes(), payload);
            if (!tryAppend(
                    payload,
                    CheckpointStreamNaming.encodeBaseVersion(
                            records.hasNext() ? stored.base() : base))) {
                return false;
            }
        } while (records.hasNext());
        setStored(
                origin == null
                        ? StoredGroup.snapshot(base, version, payload, bytes, state.settled())
                        : stored.changed(version, payload, bytes).with(state.settled()));
        return true;
    }

    private void setStored(StoredGroup next) {
        stored = next;
        cache.put(streamId, next, clock.nanoTime());
    }

    private void requireWithin(int limitBytes, byte[] text) throws GroupException {
        if (text.length > limitBytes) {
            throw tooLarge(limitBytes, "use fewer members, shorter client names or fewer NAMES");
        }
    }

    private boolean tryAppend(byte[] payload, byte[] metadata) throws GroupException {
        String name =
                payload.length == 0
                        ? SystemStreamWriteGuard.GROUP_DELETED
                        : SystemStreamWriteGuard.GROUP_CHANGED;
        return stream.tryAppend(
                new SystemStream.Change(
                        name, payload, metadata, version, appended -> version = appended));
    }

    private GroupException onRejected(Failure failure) {
        if (failure.isOutcomeUnknown()) {
            uncertainVersion = nextVersion();
        }
        return new GroupException(failure);
    }

    private static GroupException conflict() {
        return new GroupException(
                "TRYAGAIN the consumer group is being changed concurrently, try again");
    }
}
