package io.sierra.storage.meta;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.erase.Tombstone;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The names of the optional features of the on-disk format that a store can use. From format
 * version 3 on, {@code meta.json} lists them, and a release refuses to open a store with a feature
 * that it does not know.
 */
public final class FormatFeatures {
    /** The store contains replication frames. */
    public static final String REPLICAS = "replicas";

    /** A tag in a stream's name determines its partition key, see {@link PartitionKeyRule#TAG}. */
    public static final String TAGS = "tags";

    /** The store contains {@linkplain StreamId#isLong long} stream ids. */
    public static final String LONG_IDS = "long_ids";

    /** The store contains erased events, or tombstones that erase events. */
    public static final String ERASURES = "erasures";

    /** The server has taken over a system stream that a client wrote to with another key. */
    public static final String TAKEOVERS = "takeovers";

    /** The store contains expired events, trim or prefix tombstones, or retention policies. */
    public static final String EXPIRED = "expired";

    /** The store may contain compressed segments. */
    public static final String COMPRESSED = "compressed";

    /** The store's cluster has placed replicas in cells, where older releases do not find them. */
    public static final String CELLS = "cells";

    /** The features that this release supports. */
    public static final Set<String> KNOWN =
            Set.of(REPLICAS, TAGS, LONG_IDS, ERASURES, TAKEOVERS, EXPIRED, COMPRESSED, CELLS);

    /** The features that format version 2, which has no feature list, can express. */
    public static final Set<String> UNLISTED = Set.of(REPLICAS);

    /** The features that a new store starts with. */
    public static final Set<String> OF_NEW_STORES = Set.of(TAGS);

    private FormatFeatures() {}

    public static PartitionKeyRule partitionKeyRule(Set<String> features) {
        return features.contains(TAGS) ? PartitionKeyRule.TAG : PartitionKeyRule.NAME;
    }

    /** Returns true if a store with these features may contain tombstones. */
    public static boolean hasTombstones(Set<String> features) {
        return features.contains(ERASURES) || features.contains(EXPIRED);
    }

    /** Returns the feature that a transaction needs, or null if every release can read it. */
    public static @Nullable String neededBy(
            int partitionId, PartitionKey key, List<NewEvent> events) {
        if (events.size() == 1 && Tombstone.isTombstone(partitionId, key, events.getFirst())) {
            return Tombstone.isExpiry(events.getFirst()) ? EXPIRED : ERASURES;
        }
        if (events.size() == 1 && SystemStreams.isOfRules(events.getFirst().streamId(), key)) {
            return EXPIRED;
        }
        for (int i = 0; i < events.size(); i++) {
            if (events.get(i).streamId().isLong()) {
                return LONG_IDS;
            }
        }
        return null;
    }

    /** Throws unless this release supports all the features that {@code file} lists. */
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
