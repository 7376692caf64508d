package io.sierra.server.streams;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PendingStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the {@code XREADGROUP} consumer groups for operators. Idle groups are loaded too, because a
 * group whose consumers are all down is the one that needs attention.
 */
public final class GroupOverview {
    private static final Logger LOG = LoggerFactory.getLogger(GroupOverview.class);

    private static final int MAX_STREAMS = 1000;

    private static final StreamRange LOGS =
            new StreamRange(PendingStreams.PREFIX.getBytes(UTF_8), new byte[0]);

    private final Node node;
    private final StreamGroups groups;

    /** A consumer group in a listing, with a sample of its parked entries, oldest first. */
    public record Shown(GroupStatus status, List<Entry> setAside) {}

    public GroupOverview(Node node, StreamGroups groups) {
        this.node = node;
        this.groups = groups;
    }

    /**
     * Returns all groups that are currently readable, sorted by stream and name. Blocks.
     *
     * @param maxEntries the maximum number of parked entries to list per group
     */
    public List<Shown> all(Predicate<StreamId> isVisible, int maxEntries) throws IOException {
        List<CompletableFuture<List<Shown>>> answers =
                streams(node.reader(), _ -> true).stream()
                        .filter(isVisible)
                        .map(stream -> describe(stream, maxEntries))
                        .toList();
        return answers.stream().flatMap(answer -> answer.join().stream()).toList();
    }

    /** Returns the groups stored or used on this node, within 500 ms and without remote calls. */
    public List<GroupStatus> nearby() {
        try {
            EventReader reader = node.reader().nearby();
            for (StreamId stream : streams(reader, reader::isNear)) {
                var _ = describe(stream, /* maxEntries= */ 0);
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("cannot list the streams that have consumer groups", e);
        }
        return groups.loaded();
    }

    private List<StreamId> streams(EventReader reader, IntPredicate isListed) throws IOException {
        long[] ends = reader.watermarks(node.partitioning());
        Arrays.setAll(
                ends,
                id ->
                        isListed.test(id)
                                        && !(node.failureOf(id) instanceof Failure.PartitionFailed)
                                ? ends[id]
                                : 0);
        return reader.listStreams(LOGS, MAX_STREAMS, ends).streams().stream()
                .map(log -> log.streamId().toString().substring(PendingStreams.PREFIX.length()))
                .filter(name -> !name.isEmpty())
                .distinct()
                .map(StreamId::of)
                .toList();
    }

    private CompletableFuture<List<Shown>> describe(StreamId stream, int maxEntries) {
        CompletableFuture<List<Shown>> answer = new CompletableFuture<>();
        groups.submit(
                stream,
                new GroupCall() {
                    @Override
                    public void answer(Round round) throws IOException {
                        answer.complete(summarize(round.groups(), maxEntries));
                    }

                    @Override
                    public void fail(String error) {
                        answer.complete(List.of());
                    }
                });
        return answer;
    }

    private static List<Shown> summarize(StoredGroups stored, int maxEntries) throws IOException {
        List<Shown> all = new ArrayList<>();
        for (GroupStatus status : stored.status()) {
            PendingList pending = Objects.requireNonNull(stored.group(status.group())).pending();
            all.add(new Shown(status, pending.firstParked(maxEntries)));
        }
        return all;
    }
}
