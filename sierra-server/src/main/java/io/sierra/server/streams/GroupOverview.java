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
 * Groups of workers for operators. Those that no worker uses are loaded for it: a group whose
 * workers are all down is the one to be seen.
 */
public final class GroupOverview {
    private static final Logger LOG = LoggerFactory.getLogger(GroupOverview.class);

    /** Most streams whose groups are loaded for a look. */
    private static final int MAX_STREAMS = 1000;

    private static final StreamRange LOGS =
            new StreamRange(PendingStreams.PREFIX.getBytes(UTF_8), new byte[0]);

    private final Node node;
    private final StreamGroups groups;

    /**
     * A group.
     *
     * @param setAside some of the entries that it has set aside, the earliest first
     */
    public record Shown(GroupStatus status, List<Entry> setAside) {}

    /** The groups of a node's store. */
    public GroupOverview(Node node, StreamGroups groups) {
        this.node = node;
        this.groups = groups;
    }

    /**
     * All groups, by stream and name, but those that cannot be read now. Blocks.
     *
     * @param mostEntries that are named of each group
     */
    public List<Shown> all(Predicate<StreamId> isVisible, int mostEntries) throws IOException {
        List<CompletableFuture<List<Shown>>> answers =
                streams(node.reader(), _ -> true).stream()
                        .filter(isVisible)
                        .map(stream -> look(stream, mostEntries))
                        .toList();
        return answers.stream().flatMap(answer -> answer.join().stream()).toList();
    }

    /**
     * The groups that are stored on this node, and those that are used here. Waits for no other
     * node, and for half a second at most.
     */
    public List<GroupStatus> nearby() {
        try {
            EventReader reader = node.reader().nearby();
            for (StreamId stream : streams(reader, reader::isNear)) {
                var _ = look(stream, /* mostEntries= */ 0);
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

    private CompletableFuture<List<Shown>> look(StreamId stream, int mostEntries) {
        CompletableFuture<List<Shown>> answer = new CompletableFuture<>();
        groups.submit(
                stream,
                new GroupCall() {
                    @Override
                    public void answer(Round round) throws IOException {
                        answer.complete(shown(round.groups(), mostEntries));
                    }

                    @Override
                    public void fail(String error) {
                        answer.complete(List.of());
                    }
                });
        return answer;
    }

    private static List<Shown> shown(StoredGroups stored, int mostEntries) throws IOException {
        List<Shown> all = new ArrayList<>();
        for (GroupStatus status : stored.status()) {
            PendingList pending = Objects.requireNonNull(stored.group(status.group())).pending();
            all.add(new Shown(status, pending.firstSetAside(mostEntries)));
        }
        return all;
    }
}
