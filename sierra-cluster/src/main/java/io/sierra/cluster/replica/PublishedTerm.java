package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.storage.bucket.BucketStore;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link TermReport} that rarely changes. A replica publishes it before sending any
 * message that depends on it, so that other threads can report without waking the replica.
 *
 * @param store supplies the end, which it publishes before any reply or message reveals that end
 */
record PublishedTerm(Member member, long term, List<Member> voters, BucketStore store) {
    // Written out for the same reason as in Member: every batch compares each replica's term.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PublishedTerm that
                && term == that.term
                && store.equals(that.store)
                && member.equals(that.member)
                && voters.equals(that.voters);
    }

    @Override
    public int hashCode() {
        return Objects.hash(member, term, voters, store);
    }

    /** Returns null if the store has failed, because its end then no longer follows the commits. */
    @Nullable TermReport report(int partitionId) {
        long end = store.watermark(partitionId).endSequence();
        boolean isIntact = store.failure() == null && store.corruptionOf(partitionId) == null;
        return isIntact ? new TermReport(member, term, voters, end) : null;
    }
}
