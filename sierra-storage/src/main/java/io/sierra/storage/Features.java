package io.sierra.storage;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Erasure;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Names of the features that a program has to know to work with a store. {@code meta.json} lists
 * them from format version 3 on. A program that does not know one of them refuses the store.
 */
public final class Features {
    /** There are frames that only replicas have. */
    public static final String REPLICAS = "replicas";

    /** A tag in the name of a stream decides about its partition key, see {@link KeyRule#TAG}. */
    public static final String TAGS = "tags";

    /** There are ids of streams that {@linkplain StreamId#isLong are long}. */
    public static final String LONG_IDS = "long_ids";

    /** Some events are erased, or were ordered to be. */
    public static final String ERASURES = "erasures";

    /** The server has taken one of its streams over from a stray key; older programs stop there. */
    public static final String TAKEOVERS = "takeovers";

    /** Some events have expired, or there are orders or rules for that. */
    public static final String EXPIRED = "expired";

    /** Features that this program knows. */
    public static final Set<String> KNOWN =
            Set.of(REPLICAS, TAGS, LONG_IDS, ERASURES, TAKEOVERS, EXPIRED);

    /** Features known to programs that read no list yet. */
    public static final Set<String> UNLISTED = Set.of(REPLICAS);

    /** Features of a store that is made now. */
    public static final Set<String> OF_NEW_STORES = Set.of(TAGS);

    private Features() {}

    /** Rule by which streams of a store with these features have their partition keys. */
    static KeyRule keyRule(Set<String> features) {
        return features.contains(TAGS) ? KeyRule.TAG : KeyRule.NAME;
    }

    /**
     * Whether a store with these features may have orders to erase events or to let them expire.
     */
    public static boolean hasOrders(Set<String> features) {
        return features.contains(ERASURES) || features.contains(EXPIRED);
    }

    /** Feature without which a transaction must not be stored; null if all releases read it. */
    public static @Nullable String neededBy(
            int partitionId, PartitionKey key, List<NewEvent> events) {
        if (events.size() == 1 && Erasure.isOrder(partitionId, key, events.getFirst())) {
            return Erasure.isOrderToExpire(events.getFirst()) ? EXPIRED : ERASURES;
        }
        if (events.size() == 1 && OwnStreams.isOfRules(events.getFirst().streamId(), key)) {
            return EXPIRED;
        }
        for (int i = 0; i < events.size(); i++) {
            if (events.get(i).streamId().isLong()) {
                return LONG_IDS;
            }
        }
        return null;
    }

    /**
     * Refuses a store that has unknown features.
     *
     * @param file that lists them, for people
     */
    public static void requireKnown(Collection<String> features, String file) throws IOException {
        Set<String> unknown = new TreeSet<>(features);
        unknown.removeAll(KNOWN);
        if (!unknown.isEmpty()) {
            throw new IOException(
                    "%s: the store uses features that this version does not support (%s): use the version"
                                    .formatted(file, String.join(", ", unknown))
                            + " that wrote the store, or a later one");
        }
    }
}
