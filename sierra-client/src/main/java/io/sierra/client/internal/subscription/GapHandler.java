package io.sierra.client.internal.subscription;

import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.resp.StoredEvent;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Asks the server to check one subscription for gaps, and stops or continues at those that it
 * reports. Confined to the subscription's thread.
 */
final class GapHandler {
    final String consumer;
    final GapPolicy policy;

    /** Receives the cause of each gap that a policy that allows all has passed; may be null. */
    private final @Nullable Consumer<String> onSkipped;

    /** The time that accepts the gaps that {@link #onSkipped} has received. */
    private @Nullable Instant skippedUntil;

    /** True if the current node has release 0.11.0, which knows only EFEED's plain COMPLETE. */
    boolean isOldNode;

    GapHandler(String consumer, GapPolicy policy, @Nullable Consumer<String> onSkipped) {
        this.consumer = consumer;
        this.policy = policy;
        this.onSkipped = onSkipped;
    }

    /** Returns the options for {@code EFEED} or {@code EPSUB}. */
    List<Object> options(long startMillis, boolean isFeed) {
        if (!isOldNode) {
            boolean reportsSkips = policy.allowsAll() && onSkipped != null;
            return (reportsSkips ? new GapPolicy(policy.needs(), skippedUntil) : policy)
                    .optionsSince(startMillis);
        }
        if (policy.allowsAll()) {
            return List.of();
        }
        if (!isFeed || policy.allowsSome()) {
            throw GapPolicy.cannotCheck(consumer, "a node has an older release");
        }
        return List.of("COMPLETE");
    }

    /** Throws at an erased event that the consumer may need, if the node cannot tell. */
    void beforeDelivery(StoredEvent event, List<String> names) {
        if (isOldNode
                && event.isErased()
                && policy.equals(new GapPolicy(GapPolicy.Needs.HISTORY, /* allowedUntil= */ null))
                && SystemEventClassifier.countsIfExpired(event.stream())
                && (names.isEmpty() || names.contains(event.originalName()))) {
            throw GapPolicy.cannotCheck(consumer, "stream " + event.stream() + " is erased");
        }
    }

    /** Throws, unless the subscription may pass the gap on its next connection. */
    void onGap(String error) {
        if (!policy.allowsAll() || onSkipped == null) {
            throw policy.failure(consumer, error);
        }
        skippedUntil = GapPolicy.timeOf(error);
        onSkipped.accept(GapPolicy.causeOf(error));
    }
}
