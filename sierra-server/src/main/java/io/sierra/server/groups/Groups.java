package io.sierra.server.groups;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.Node;
import io.sierra.cluster.membership.Capability;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.groups.Group.Member;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All groups of the store, and the members that are on this node. Its methods may wait for the
 * store, except those that say otherwise.
 */
public final class Groups implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Groups.class);
    private static final long FAREWELL_SECONDS = 5;

    /** Beginning of the names of all groups' streams, in UTF-8. */
    public static final byte[] STREAM_PREFIX = GroupStream.PREFIX.getBytes(StandardCharsets.UTF_8);

    /** Names of the events with the states of groups. */
    public static final List<byte[]> STATE_NAMES = GroupStream.NAMES;

    /**
     * Default of the silence after which a member loses the events that it has not acknowledged.
     */
    public static final Duration DEFAULT_MEMBER_TIMEOUT = Duration.ofSeconds(45);

    /** Most groups that are told of. */
    private static final int MAX_LISTED = 1000;

    private final Node node;
    private final Presence presence;
    private final Duration memberTimeout;

    /**
     * Groups with members on this node, by name. A join and the end of a group both compute its
     * entry, so no join goes to a group whose thread has ended.
     */
    private final Map<String, LocalGroup> joined = new ConcurrentHashMap<>();

    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("sierra-group").factory());

    /** The groups of a node's store, with the default timeout. */
    public Groups(Node node) {
        this(node, DEFAULT_MEMBER_TIMEOUT);
    }

    /**
     * The groups of a node's store.
     *
     * @param memberTimeout silence after which a member loses its events; zero: never
     */
    public Groups(Node node, Duration memberTimeout) {
        this.node = node;
        this.memberTimeout = memberTimeout;
        this.presence = new Presence(node);
    }

    /** The node whose groups these are. */
    public Node node() {
        return node;
    }

    /**
     * State of a group.
     *
     * @param lag events that no member has acknowledged, including those that the group leaves out
     */
    public record Status(String name, Group group, long lag) {
        /** Number of partitions that a member reads. */
        public int countOf(Member member) {
            return group.partitionsOf(member.id()).size();
        }
    }

    /** Positions at which a group without any begins. */
    public interface Start {
        /** One for each partition. */
        long[] positions() throws GroupException, IOException;
    }

    /**
     * Id of a group's stream, which a user has to be allowed to append to.
     *
     * @throws IllegalArgumentException if a group cannot have this name; the message says why
     */
    public static StreamId streamOf(String name) {
        return GroupStream.idOf(name);
    }

    /**
     * Adds a member, which hears of its partitions soon after.
     *
     * @param start for a group without positions
     */
    public void join(String name, GroupMember member, Start start)
            throws GroupException, IOException {
        CompletableFuture<Void> done = new CompletableFuture<>();
        joined.compute(
                name,
                (_, known) -> {
                    LocalGroup group = known == null ? begin(name) : known;
                    group.joinSoon(member, start, done);
                    return group;
                });
        try {
            done.join();
        } catch (CompletionException e) {
            switch (e.getCause()) {
                case GroupException refusal -> throw refusal;
                case IOException failure -> throw failure;
                case RuntimeException defect -> throw defect;
                case null, default -> throw e;
            }
        }
    }

    /** Removes a member, whose partitions others get. Never blocks. */
    public void leave(String name, GroupMember member) {
        LocalGroup group = joined.get(name);
        if (group != null) {
            group.leave(member);
        }
    }

    /** Tells members of their partitions now, and not only with the next look. Never blocks. */
    public void lookSoon(String name) {
        LocalGroup group = joined.get(name);
        if (group != null) {
            group.lookSoon();
        }
    }

    private LocalGroup begin(String name) {
        LocalGroup group =
                new LocalGroup(new GroupStream(node, streamOf(name)), presence, memberTimeout);
        threads.execute(() -> attend(name, group));
        return group;
    }

    /** Looks after a group until it has no members here. */
    private void attend(String name, LocalGroup group) {
        try {
            do {
                group.pause();
                group.look();
            } while (joined.computeIfPresent(name, (_, _) -> group.isOver() ? null : group)
                    != null);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            joined.remove(name, group);
            group.abandon();
        }
    }

    /** Sets the positions of a group; its members go on there. */
    public void set(String name, Start start) throws GroupException, IOException {
        GroupStream stream = existing(name);
        long[] positions = start.positions();
        stream.change(group -> group.setTo(positions));
    }

    /**
     * Tells a group after how many deliveries it sets an event aside.
     *
     * @param max 0: never; what is set aside stays so
     */
    public void limitDeliveries(String name, int max) throws GroupException, IOException {
        if (max > 0) {
            requireOnAllNodes(node.clusterStatus());
        }
        existing(name).change(group -> group.withMaxDeliveries(max));
    }

    /**
     * Counts nodes that are down, too: an older one would drop what it does not know of a state.
     */
    static void requireOnAllNodes(@Nullable ClusterStatus cluster) throws GroupException {
        if (cluster == null) {
            return;
        }
        for (ClusterStatus.Member other : cluster.nodes()) {
            if (other.protocol() == 0) {
                throw new GroupException(
                        "TRYAGAIN MAXDELIVERIES cannot be used until the release of node %d is known: start that node"
                                .formatted(other.index()));
            }
            if (!other.release().has(Capability.SET_ASIDE)) {
                throw new GroupException(
                        new Failure.InvalidArgument(
                                other.release().refusalOf(Capability.SET_ASIDE, other.index())));
            }
        }
    }

    /**
     * Gives streams that are set aside out again.
     *
     * @param streamId null: all
     * @param skips whether they go on behind the events that they were set aside for
     * @return number of these streams
     */
    public int giveOutAgain(String name, @Nullable StreamId streamId, boolean skips)
            throws GroupException, IOException {
        Predicate<AsideStream> isChosen =
                aside -> streamId == null || aside.id().equals(streamId.toString());
        int[] count = {0};
        existing(name)
                .change(group -> {
                    count[0] = (int) group.waiting().stream().filter(isChosen).count();
                    return group.givingOutAgain(isChosen, skips);
                });
        return count[0];
    }

    /** Deletes a group, which must not have members. */
    public void delete(String name) throws GroupException, IOException {
        GroupStream stream = existing(name);
        Group group = present(stream);
        if (group != null && !group.members().isEmpty()) {
            throw new GroupException(
                    "ERR group '%s' has %d members: end their subscriptions first"
                            .formatted(name, group.members().size()));
        }
        stream.delete();
    }

    /** The group without members whose node is gone; null if there is no group. */
    private @Nullable Group present(GroupStream stream) {
        Group group = stream.group();
        return group == null ? null : group.without(member -> !presence.isUp(member));
    }

    private GroupStream existing(String name) throws GroupException, IOException {
        GroupStream stream = new GroupStream(node, streamOf(name));
        stream.findLatest();
        stream.refresh();
        if (stream.group() == null) {
            throw new GroupException("NOTFOUND there is no group '" + name + "'");
        }
        return stream;
    }

    /** All groups, by name, but those whose states are in a partition that is out of service. */
    public List<Status> list() throws IOException {
        EventReader reader = node.reader();
        long[] ends = reader.watermarks(node.partitioning());
        return list(reader, ends, _ -> true);
    }

    /** The groups whose states are on this node, by name. Asks no other node. */
    public List<Status> listNearby() throws IOException {
        EventReader reader = node.reader().nearby();
        long[] ends = reader.watermarks(node.partitioning());
        return list(reader, ends, reader::isNear);
    }

    private List<Status> list(EventReader reader, long[] ends, IntPredicate isListed)
            throws IOException {
        long[] listed = new long[ends.length];
        Arrays.setAll(listed, id -> isListed.test(id) && !isOutOfService(id) ? ends[id] : 0);
        StreamPage page =
                reader.listStreams(new StreamRange(STREAM_PREFIX, new byte[0]), MAX_LISTED, listed);
        List<Status> found = new ArrayList<>();
        for (ListedStream stream : page.streams()) {
            GroupStream state = new GroupStream(node, stream.streamId());
            if (stream.partitionId() != state.partitionId()) {
                continue; // stray events, which earlier releases took
            }
            state.refresh(reader);
            Group group = present(state);
            if (group != null) {
                String name = stream.streamId().toString().substring(GroupStream.PREFIX.length());
                found.add(new Status(name, group, group.lag(ends)));
            }
        }
        return found;
    }

    private boolean isOutOfService(int partitionId) {
        return node.failureOf(partitionId) instanceof Failure.PartitionFailed;
    }

    /** Waits until the store has the positions of the members on this node, which have left. */
    @Override
    public void close() {
        threads.shutdown();
        try {
            if (!threads.awaitTermination(FAREWELL_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn(
                        "shutdown timed out before the latest acknowledgements of these consumer"
                                + " groups were stored: {}",
                        joined.keySet());
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        threads.shutdownNow();
    }
}
