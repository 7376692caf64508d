package io.sierra.backup;

import java.util.List;

/** What a {@link Backup} knows, beyond the segment files, about the committed events of a store. */
public sealed interface CommitKnowledge {
    /** A single server commits every entry in its files. */
    record SingleServer() implements CommitKnowledge {}

    /**
     * A running cluster node has confirmed that its files have every acknowledged event.
     *
     * @param ends the exclusive committed end of each partition at that time
     */
    record CurrentNode(List<Long> ends) implements CommitKnowledge {}

    /**
     * Any other cluster node may lack acknowledged events, so its backup is partial.
     *
     * @param reason completes the sentence "the backup is partial, because ..."
     */
    record UnconfirmedNode(String reason) implements CommitKnowledge {}

    /** Returns a sequence below which all events of a partition are committed. */
    default long committedEnd(int partitionId) {
        return this instanceof CurrentNode(List<Long> ends) ? ends.get(partitionId) : 0;
    }
}
