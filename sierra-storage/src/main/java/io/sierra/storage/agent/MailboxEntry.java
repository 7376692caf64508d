package io.sierra.storage.agent;

import org.jspecify.annotations.Nullable;

/**
 * The base class that lets an append request be linked into a writer thread's queue ({@link
 * Mailbox}). A request is in one list at a time, so queuing never allocates.
 */
abstract sealed class MailboxEntry permits AppendRequest, Mailbox.ClosedMarker {
    /** The next older request in a {@link Mailbox}'s stack, or the next newer one once unlinked. */
    @Nullable AppendRequest next;

    /** Depth of the mailbox's stack, including this entry. */
    int number;
}
