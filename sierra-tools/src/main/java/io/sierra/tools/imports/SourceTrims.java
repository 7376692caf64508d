package io.sierra.tools.imports;

import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/** The trims and deletions of application streams that the tombstones of an export record. */
final class SourceTrims {

    /**
     * What the source has removed from one stream.
     *
     * @param lastVersion the highest removed version
     * @param lastDeletedVersion the last version at the stream's latest deletion, or -1
     * @param latestMillis no removed event has a later timestamp
     */
    record Trim(long lastVersion, long lastDeletedVersion, long latestMillis) {
        Trim merge(Trim other) {
            return new Trim(
                    Math.max(lastVersion, other.lastVersion),
                    Math.max(lastDeletedVersion, other.lastDeletedVersion),
                    Math.max(latestMillis, other.latestMillis));
        }
    }

    /** The newest tombstone with which a policy has removed events from the streams of a prefix. */
    record PrefixTrim(String prefix, Tombstone tombstone, long latestMillis) {}

    private final Map<StreamRef, Trim> byStream = new HashMap<>();
    private final Map<Expiry.Prefix, PrefixTrim> byPrefix = new HashMap<>();

    /** Takes the line of an expiry tombstone. */
    void add(EventLine line, PartitionKeyMapper keys) {
        Tombstone tombstone = Tombstone.parse(line.partitionId(), 0, 0, 0, line.payload());
        if (tombstone == null || tombstone.coversOnlySystemRecords()) {
            return;
        }
        long latest = TrimTombstoneMetadata.parse(line.payload()).latestMillis();
        if (latest == TrimTombstoneMetadata.UNKNOWN) {
            latest = Objects.requireNonNullElse(line.timestampMillis(), Long.MAX_VALUE);
        }
        if (tombstone.expiry() instanceof Expiry.Prefix prefix) {
            byPrefix.merge(
                    prefix,
                    new PrefixTrim(prefix.prefix(), tombstone, latest),
                    (old, next) -> old.latestMillis > next.latestMillis ? old : next);
            return;
        }
        String stream = tombstone.streamId().toString();
        if (!StreamRef.hasApplicationEvents(stream)) {
            return;
        }
        long last = tombstone.lastVersion();
        try {
            UUID key = keys.remap(stream, Tombstone.parsePartitionKey(line.payload()).toUuid());
            byStream.merge(
                    new StreamRef(stream, key),
                    new Trim(last, tombstone.deletesStream() ? last : -1, latest),
                    Trim::merge);
        } catch (IOException | BadLineException | IllegalArgumentException _) {
            // The tombstone names no stream that is imported.
        }
    }

    Map<StreamRef, Trim> byStream() {
        return byStream;
    }

    Collection<PrefixTrim> byPrefix() {
        return byPrefix.values();
    }
}
