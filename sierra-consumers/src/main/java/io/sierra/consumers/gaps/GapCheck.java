package io.sierra.consumers.gaps;

import static io.sierra.storage.read.EventFieldCopier.partitionKeyOf;
import static io.sierra.storage.read.EventFieldCopier.streamIdOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What one consumer needs, and what it has learned from the tombstones. Keep it for as long as the
 * policy and the required events stay the same. Not thread-safe.
 */
public final class GapCheck {
    /** The tombstones that one guard reads, which takes well under a second. */
    private static final int TOMBSTONES_PER_PAGE = 50_000;

    /** The approximate heap of one finder, and of each erasure that it remembers. */
    private static final int ENTRY_BYTES = 400;

    private final GapPolicy policy;
    private final RequiredEvents required;
    private final ConsumerClock clock;

    // By partition id; only partitions in which the consumer has needed them have entries.
    private final Map<Integer, MissedTrimFinder> trimFinders = new HashMap<>();
    private final Map<Integer, LaterErasureFinder> erasureFinders = new HashMap<>();

    /** Takes a policy that {@linkplain GapPolicy#isChecked is checked}. */
    public GapCheck(GapPolicy policy, RequiredEvents required, ConsumerClock clock) {
        this.policy = policy;
        this.required = required;
        this.clock = clock;
    }

    public boolean isFor(GapPolicy otherPolicy, RequiredEvents otherEvents) {
        return policy.equals(otherPolicy) && required.equals(otherEvents);
    }

    /**
     * Returns the guard for one page, or one turn of a subscription, in which no sequence is read
     * twice.
     *
     * @param reader the consumer's reader, which has the policy's delivery time
     */
    public CompletenessGuard newGuard(EventReader reader) {
        return new CompletenessGuard(this, reader, new TombstoneBudget(TOMBSTONES_PER_PAGE));
    }

    /**
     * Returns an event for {@link CompletenessGuard#check(ErasedEvent)} if it is erased and the
     * consumer needs its payload, or else null. Reads nothing, so a visitor can call it.
     */
    public @Nullable ErasedEvent asErasedEvent(EventView event) {
        if (policy.completeness() != GapPolicy.Completeness.HISTORY || !event.isErased()) {
            return null;
        }
        StreamId stream = streamIdOf(event);
        String name = new String(event.storedName(), UTF_8);
        boolean isRequired =
                required.includesStream(stream)
                        && required.includesKey(partitionKeyOf(event))
                        && required.includesName(name);
        return isRequired
                ? new ErasedEvent(
                        event.partitionId(),
                        event.partitionSequence(),
                        stream,
                        event.streamVersion(),
                        name)
                : null;
    }

    /** Returns the approximate memory use. */
    public long sizeBytes() {
        long erasures =
                erasureFinders.values().stream().mapToLong(LaterErasureFinder::erasureCount).sum();
        return ENTRY_BYTES * (1 + erasures + trimFinders.size() + erasureFinders.size());
    }

    GapPolicy policy() {
        return policy;
    }

    RequiredEvents required() {
        return required;
    }

    ConsumerClock clock() {
        return clock;
    }

    MissedTrimFinder trimFinder(int partitionId) {
        return trimFinders.computeIfAbsent(partitionId, id -> new MissedTrimFinder(id, policy));
    }

    LaterErasureFinder erasureFinder(int partitionId) {
        return erasureFinders.computeIfAbsent(
                partitionId, _ -> new LaterErasureFinder(policy.allowedMillis(), required));
    }
}
