package io.sierra.client;

import io.sierra.client.resp.StoredEvent;
import java.util.List;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Events that a processor could not handle, and the later events of their streams. Their contents
 * stay in the event store.
 */
public final class ParkedEvents {
    /** Reason of the events after the first one. */
    static final String BEHIND = "an earlier event of the stream is parked";

    private static final int MAX_REASON = 1000;

    /** Class in the text of an exception; a name of a person or a host is none. */
    private static final Pattern EXCEPTION =
            Pattern.compile("(?<![\\w.@$])(?:[\\w$]+\\.)+[\\w$]*(?:Exception|Error)(?![\\w.@$])");

    private final ProcessorStore store;

    ParkedEvents(ProcessorStore store) {
        this.store = store;
    }

    /**
     * A parked event.
     *
     * @param reason the exception and its root cause. If positions are in the event store, only
     *     their classes: the log has the rest. Null: the event is about to be tried again
     */
    public record Entry(
            String stream, int partition, long sequence, UUID id, @Nullable String reason) {
        static Entry of(StoredEvent event, String reason) {
            return new Entry(
                            event.stream(),
                            event.partition(),
                            event.sequence(),
                            event.id(),
                            /* reason= */ null)
                    .because(reason);
        }

        Entry because(@Nullable String newReason) {
            return new Entry(
                    stream, partition, sequence, id, newReason == null ? null : line(newReason));
        }

        /** The same with a reason that cannot have personal data. */
        Entry withoutText() {
            if (reason == null || reason.equals(BEHIND)) {
                return this;
            }
            String classes =
                    EXCEPTION
                            .matcher(reason)
                            .results()
                            .map(MatchResult::group)
                            .collect(Collectors.joining(": "));
            return because(classes.isEmpty() ? "see the application log" : classes);
        }

        private static String line(String text) {
            return text.substring(0, Math.min(text.length(), MAX_REASON))
                    .replaceAll("[\\p{Cntrl}\\p{Cs}]+", " ");
        }
    }

    /** The text of a failure and of its root cause, which frameworks wrap. */
    static String reasonOf(Throwable failure) {
        List<Throwable> causes = Causes.of(failure);
        Throwable root = causes.get(causes.size() - 1);
        String text = failure.toString();
        String beginning = text.substring(0, Math.min(text.length(), MAX_REASON / 2));
        return beginning.contains(root.getClass().getName())
                ? text
                : beginning + "; caused by " + root;
    }

    /** All parked events; those of one stream are in their order. */
    public List<Entry> list() {
        return transact(ProcessorStore.Changes::parked);
    }

    /**
     * Lets the running processor try the events of a stream again, within a second or two. It reads
     * them anew from the event store. If one fails, it stays parked with those after it.
     */
    public void retry(String stream) {
        retry(stream, /* skipFirst= */ false);
    }

    /** Gives up the first parked event of a stream, and tries the others again. */
    public void skipFirst(String stream) {
        retry(stream, /* skipFirst= */ true);
    }

    private void retry(String stream, boolean skipFirst) {
        transact(changes -> {
            for (Entry entry : changes.parked()) {
                if (entry.stream().equals(stream)) {
                    if (skipFirst) {
                        var unused = changes.remove(entry);
                    }
                    changes.retryFirstOf(entry.partition(), stream);
                    break;
                }
            }
            return true;
        });
    }

    private <T> T transact(ProcessorStore.Transaction<T> transaction) {
        try {
            return store.transact(transaction);
        } catch (Exception e) {
            throw new IllegalStateException("cannot access the parked events: " + e, e);
        }
    }
}
