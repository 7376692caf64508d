package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Computes, with bounded work, what a change of a retention policy would delete. Single use. */
final class PolicyDryRun {
    private static final int MAX_LISTED_STREAMS = 1_000_000;

    /** Maximum number of streams that are read to find the oldest and newest timestamps. */
    private static final int MAX_READ_STREAMS = 10_000;

    private static final int PAGE_STREAMS = 10_000;
    private static final int SAMPLE_STREAMS = 10;

    private final Node node;
    private final PolicyVisibility visibility;
    private final int maxListed;
    private final List<StreamId> sample = new ArrayList<>();
    private final LongSummaryStatistics millis = new LongSummaryStatistics();
    private int readsLeft;
    private long matched;
    private long streams;
    private long events;
    private boolean isComplete = true;

    PolicyDryRun(Node node, PolicyVisibility visibility) {
        this(node, visibility, MAX_LISTED_STREAMS, MAX_READ_STREAMS);
    }

    PolicyDryRun(Node node, PolicyVisibility visibility, int maxListed, int maxRead) {
        this.node = node;
        this.visibility = visibility;
        this.maxListed = maxListed;
        this.readsLeft = maxRead;
    }

    /** Previews setting a policy, which replaces one with the same pattern. */
    PolicyPreview ofSetting(PolicySet current, RetentionPolicy policy) throws IOException {
        PolicySet changed = current.with(policy);
        return run(policy, changed, changed);
    }

    /** Previews removing a policy, whose streams then follow a shorter pattern. */
    PolicyPreview ofRemoving(PolicySet current, RetentionPolicy policy) throws IOException {
        return run(policy, current, current.without(policy.pattern()));
    }

    /** Applies {@code changed} to the streams that {@code selecting} assigns to the policy. */
    private PolicyPreview run(RetentionPolicy policy, PolicySet selecting, PolicySet changed)
            throws IOException {
        StreamListCursor pages = policy.streams(node, this::isOnline);
        int pageStreams = Math.min(PAGE_STREAMS, maxListed);
        for (int listed = 0; listed < maxListed && pages.hasMore(); listed += pageStreams) {
            for (ListedStream stream : pages.next(pageStreams)) {
                if (visibility.mayRead(stream.streamId())
                        && policy.equals(selecting.of(stream.streamId()))) {
                    matched++;
                    add(stream, changed);
                }
            }
        }
        boolean hasTimes = millis.getCount() > 0;
        return new PolicyPreview(
                matched,
                streams,
                events,
                hasTimes ? OptionalLong.of(millis.getMin()) : OptionalLong.empty(),
                hasTimes ? OptionalLong.of(millis.getMax()) : OptionalLong.empty(),
                sample,
                isComplete
                        && visibility.mayReadAllMatching(policy.pattern())
                        && !pages.hasMore()
                        && IntStream.range(0, node.partitioning().partitionCount())
                                .allMatch(this::isOnline));
    }

    private boolean isOnline(int partitionId) {
        return node.failureOf(partitionId) == null;
    }

    private void add(ListedStream stream, PolicySet changed) throws IOException {
        RetentionPolicy policy = changed.of(stream.streamId());
        if (policy == null || !policy.keep().hasCount()) {
            return;
        }
        long kept = 0;
        if (policy.keep() == RetentionPolicy.Keep.EVENTS) {
            long needed =
                    RetainedSnapshotFinder.firstVersion(
                            node, policy, StreamIdWithPartitionKey.of(stream));
            kept = Math.max(policy.count(), stream.lastVersion() + 1 - needed);
        }
        if (stream.events() > kept
                && changed.appliesTo(policy, StreamIdWithPartitionKey.of(stream), node)) {
            streams++;
            events += stream.events() - kept;
            if (sample.size() < SAMPLE_STREAMS && !sample.contains(stream.streamId())) {
                sample.add(stream.streamId());
            }
            addTimes(stream, kept);
        }
    }

    private void addTimes(ListedStream stream, long kept) {
        if (kept == 0) {
            millis.accept(TimeUnit.NANOSECONDS.toMillis(stream.lastNanos()));
        }
        if (readsLeft == 0) {
            isComplete = false;
            return;
        }
        readsLeft--;
        try {
            OldestEventTimeEstimator.millisFrom(node, stream, /* version= */ 0).ifPresent(millis);
            if (kept > 0) {
                OldestEventTimeEstimator.millisFrom(node, stream, stream.lastVersion() - kept)
                        .ifPresent(millis);
            }
        } catch (IOException _) {
            // The counts come from the index, so they are valid even without cold storage.
            readsLeft = 0;
            isComplete = false;
        }
    }
}
