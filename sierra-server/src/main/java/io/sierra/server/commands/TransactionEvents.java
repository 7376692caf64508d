package io.sierra.server.commands;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Holds the result of the single atomic append that a MULTI/EXEC transaction makes, and gives each
 * queued append command its share of the events for its reply. Reads in the transaction see the
 * state just before these events, even if the transaction is a retry.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class TransactionEvents {
    private final Appended all;
    private final long sinceNanos;
    private int nextIndex;

    private @Nullable Set<EventId> ids;

    /** Wraps the events of an EXEC that started at {@code sinceNanos} ({@link System#nanoTime}). */
    TransactionEvents(Appended all, long sinceNanos) {
        this.all = all;
        this.sinceNanos = sinceNanos;
    }

    Appended all() {
        return all;
    }

    long sinceNanos() {
        return sinceNanos;
    }

    /** Returns the events that belong to the transaction's next append command. */
    Appended next(Command.Write append) {
        int first = nextIndex;
        nextIndex += append.events().size();
        return all.part(first, append.events().size());
    }

    /** Returns true if the transaction appended the event with this id. */
    boolean has(@Nullable EventId id) {
        if (id == null) {
            return false;
        }
        Set<EventId> known = ids;
        if (known == null) {
            known = all.events().stream().map(AppendedEvent::id).collect(Collectors.toSet());
            ids = known;
        }
        return known.contains(id);
    }
}
