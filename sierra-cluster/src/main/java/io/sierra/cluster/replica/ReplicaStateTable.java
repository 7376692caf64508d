package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.storage.concurrent.Published;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the current leader and the latest state snapshot of each local replica. The writer threads
 * that own the replicas publish them here for other threads to read. Thread-safe.
 */
public final class ReplicaStateTable {
    /** Sentinel node index: no leader is known. */
    public static final int NOBODY = -1;

    private final AtomicIntegerArray leaders;
    private final AtomicReferenceArray<ReplicaStateView> views;
    private final AtomicReferenceArray<@Nullable PublishedTerm> terms;
    private final AtomicLong version = new AtomicLong();
    private final AtomicLong termsVersion = new AtomicLong(1);

    /** Guarded by this. */
    private @Nullable PublishedTerms publishedTerms;

    /** Spares most readers of a watermark the access to the partition's view. */
    @Published private volatile boolean hasHadConflict;

    @Published private volatile IntConsumer onLeaderChanged = _ -> {};

    @Published private volatile IntSupplier minimumVoters = () -> 1;

    public ReplicaStateTable(int partitionCount) {
        leaders = new AtomicIntegerArray(partitionCount);
        views = new AtomicReferenceArray<>(partitionCount);
        terms = new AtomicReferenceArray<>(partitionCount);
        for (int id = 0; id < partitionCount; id++) {
            leaders.set(id, NOBODY);
            views.set(id, ReplicaStateView.UNKNOWN);
        }
    }

    /** Sets the listener that receives a partition id whenever its leader changes or is lost. */
    public void setLeaderChangeListener(IntConsumer listener) {
        onLeaderChanged = listener;
    }

    /** Sets the source of {@link #minimumVoters}. Call before the replicas start. */
    public void setMinimumVotersSource(IntSupplier source) {
        minimumVoters = source;
    }

    /** Returns how many voters a partition needs before its leader appends events. */
    public int minimumVoters() {
        return minimumVoters.getAsInt();
    }

    /** Index of the node that leads a partition, or {@link #NOBODY}. */
    public int leaderOf(int partitionId) {
        return leaders.get(partitionId);
    }

    /** Returns the most recently published state of a partition. */
    public ReplicaStateView replicaStateOf(int partitionId) {
        return views.get(partitionId);
    }

    /** Returns the local replica's current report; null if it is loading, offline or fenced. */
    public @Nullable TermReport termReportOf(int partitionId) {
        PublishedTerm published = terms.get(partitionId);
        return published == null ? null : published.report(partitionId);
    }

    /** Returns the current terms of all local replicas. */
    public synchronized PublishedTerms publishedTerms() {
        long current = termsVersion.get();
        if (publishedTerms == null || publishedTerms.version() != current) {
            SortedMap<Integer, PublishedTerm> all = new TreeMap<>();
            for (int id = 0; id < terms.length(); id++) {
                PublishedTerm term = terms.get(id);
                if (term != null) {
                    all.put(id, term);
                }
            }
            publishedTerms = new PublishedTerms(current, all);
        }
        return publishedTerms;
    }

    /** Returns where the local replica's log diverges from the other replicas, or null. */
    public @Nullable Conflict conflictOf(int partitionId) {
        return hasHadConflict ? views.get(partitionId).conflict() : null;
    }

    void setTerm(int partitionId, @Nullable PublishedTerm term) {
        if (!Objects.equals(term, terms.get(partitionId))) {
            terms.set(partitionId, term);
            termsVersion.incrementAndGet();
        }
    }

    void setLeader(int partitionId, @Nullable Member leader) {
        leaders.set(partitionId, leader == null ? NOBODY : leader.node());
        version.incrementAndGet();
        onLeaderChanged.accept(partitionId);
    }

    public void setReplicaState(int partitionId, ReplicaStateView view) {
        if (view.conflict() != null) {
            hasHadConflict = true;
        }
        if (!view.differsOnlyByCommits(views.getAndSet(partitionId, view))) {
            version.incrementAndGet();
        }
    }

    /** Returns a number that grows after each change other than ordinary commits. */
    public long version() {
        return version.get();
    }
}
