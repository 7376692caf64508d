package io.sierra.consumers.streamgroups;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the {@code XREADGROUP} consumer groups for operators. Idle groups are loaded too, because a
 * group whose consumers are all down is the one that needs attention.
 */
public record StreamGroupLister(Node node, StreamGroupManager groups) {
    private static final Logger LOG = LoggerFactory.getLogger(StreamGroupLister.class);

    private static final int MAX_STREAMS = 1000;

    /** Memory use of the id of a parked entry in a listing. */
    private static final long ID_BYTES = 64;

    private static final StreamNameRange LOGS =
            new StreamNameRange(RedisGroupStateStreams.PREFIX.getBytes(UTF_8), new byte[0]);

    /** A consumer group in a listing, with a sample of its parked entries, oldest first. */
    public record Shown(GroupStatus status, List<TrackedEntry> setAside) {}

    /**
     * Returns all groups that are currently readable, sorted by stream and name. Blocks.
     *
     * @param maxEntries the maximum number of parked entries to list per group
     */
    public List<Shown> listAll(Predicate<StreamId> isVisible, int maxEntries) throws IOException {
        KnownPartitionEndsCheck.requireAllEndsKnown(node);
        List<StreamId> streams =
                streams(node.reader(), _ -> true).stream().filter(isVisible).toList();
        Queue<CompletableFuture<Optional<List<Shown>>>> answers = new ArrayDeque<>();
        streams.forEach(
                stream -> answers.add(observe(stream, loaded -> summarize(loaded, maxEntries))));
        List<Shown> all = new ArrayList<>();
        long bytes = 0;
        for (StreamId stream : streams) {
            for (Shown group :
                    StreamGroupManager.await(answers.remove())
                            .orElseGet(() -> load(stream, maxEntries))) {
                bytes +=
                        GroupHeapEstimator.ofListed(group.status())
                                + (group.setAside().size() * ID_BYTES);
                if (!all.isEmpty() && bytes > groups.maxListingBytes()) {
                    throw new CommandRejectedException(
                            "OOM the list of consumer groups would exceed the %d bytes that limits.memory_bytes allows: name a stream, list fewer ids, or use XINFO GROUPS"
                                    .formatted(groups.maxListingBytes()));
                }
                all.add(group);
            }
        }
        return all;
    }

    /** Describes a stream that fits only if others are evicted, one stream at a time. */
    private List<Shown> load(StreamId stream, int maxEntries) {
        try {
            return groups.query(stream, loaded -> summarize(loaded, maxEntries));
        } catch (CommandRejectedException _) {
            return List.of();
        }
    }

    /** Returns the groups stored or used on this node, within 500 ms and without remote calls. */
    public List<GroupStatus> listLocal() {
        try {
            NodeReader reader = node.reader().localOnly();
            for (StreamId stream : streams(reader, reader::isLocal)) {
                var _ = observe(stream, _ -> List.of());
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("cannot list the streams that have consumer groups", e);
        }
        return groups.recentlyUsedGroups();
    }

    /** Returns the first streams that have groups. */
    private List<StreamId> streams(EventReader reader, IntPredicate isListed) throws IOException {
        long[] ends = reader.watermarks(node.partitioning());
        Arrays.setAll(
                ends,
                id ->
                        isListed.test(id)
                                        && !(node.failureOf(id) instanceof Failure.PartitionFailed)
                                ? ends[id]
                                : 0);
        Set<StreamId> streams = new LinkedHashSet<>();
        StreamNameRange rest = LOGS;
        while (rest != null && streams.size() < MAX_STREAMS) {
            StreamListPage page = reader.listStreams(rest, MAX_STREAMS, ends);
            for (ListedStream log : page.streams()) {
                String name =
                        log.streamId().toString().substring(RedisGroupStateStreams.PREFIX.length());
                if (!name.isEmpty()
                        && streams.size() < MAX_STREAMS
                        && mayHaveGroups(StreamId.of(name), log, reader)) {
                    streams.add(StreamId.of(name));
                }
            }
            rest = page.resumeAfter().map(name -> LOGS.after(name.utf8())).orElse(null);
        }
        return List.copyOf(streams);
    }

    private boolean mayHaveGroups(StreamId stream, ListedStream log, EventReader reader) {
        try {
            return groups.hasReportedGroups(stream) || !groups.areAllGroupsDeleted(log, reader);
        } catch (IOException _) {
            return true; // one unreadable log must not fail the listing
        }
    }

    /** Asks without evicting other streams. The answer is absent if that leaves no room. */
    private CompletableFuture<Optional<List<Shown>>> observe(
            StreamId stream, StreamGroupManager.Question<List<Shown>> question) {
        CompletableFuture<Optional<List<Shown>>> answer = new CompletableFuture<>();
        groups.submit(
                stream,
                new MonitoringCall() {
                    @Override
                    public void reply(CallBatch round) throws IOException {
                        answer.complete(Optional.of(question.evaluate(round.groups())));
                    }

                    @Override
                    public void fail(String error) {
                        if (error.startsWith("TRYAGAIN")) {
                            answer.completeExceptionally(new CommandRejectedException(error));
                            return;
                        }
                        answer.complete(
                                StateMemoryExceededException.isReply(error)
                                        ? Optional.empty()
                                        : Optional.of(List.of()));
                    }
                });
        return answer;
    }

    private static List<Shown> summarize(LoadedConsumerGroups stored, int maxEntries)
            throws IOException {
        List<Shown> all = new ArrayList<>();
        for (GroupStatus status : stored.status()) {
            PendingEntriesList pending =
                    Objects.requireNonNull(stored.group(status.group())).pending();
            all.add(new Shown(status, pending.firstParked(maxEntries)));
        }
        return all;
    }
}
