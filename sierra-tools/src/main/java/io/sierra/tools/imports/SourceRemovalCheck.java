package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.text.ControlCharacters;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamListing;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Finds the events and deadlines that the target store has from an earlier copy, and that the
 * source has removed since. An import deletes nothing, so it can only name the commands that do.
 */
final class SourceRemovalCheck {
    private final ImportJob job;
    private final PartitionKeyMapper keys;
    private final List<String> commands = new ArrayList<>();
    private final Set<String> expiredPrefixes = new TreeSet<>();

    /** True if the store has some of the file's exported lines. */
    private boolean isSecondCopy;

    SourceRemovalCheck(ImportJob job) {
        this.job = job;
        this.keys = new PartitionKeyMapper(job.keyRule());
    }

    /** Takes the comparison of a slice of the streams. */
    void check(Slice slice, StreamComparison comparison) throws IOException {
        isSecondCopy |= comparison.matches().stream().anyMatch(StreamMatch::hasStoredExportedLine);
        if (isSecondCopy || !job.prescan().trims().byStream().isEmpty()) {
            findCanceledDeadlines(slice, comparison);
        }
        if (isSecondCopy) {
            for (SourceTrims.PrefixTrim trim : job.prescan().trims().byPrefix()) {
                if (hasExpiredEvents(trim, slice, comparison)) {
                    expiredPrefixes.add(trim.prefix() + "*");
                }
            }
        }
    }

    /**
     * Takes a stream that the source has trimmed.
     *
     * @param firstKept the position of the first event that is a line of the file
     */
    void checkTrim(StreamRef stream, SourceTrims.Trim trim, StreamBounds bounds, long firstKept)
            throws IOException {
        long end = bounds.last() + 1;
        long limit = Math.min(Math.min(firstKept, end), trim.lastVersion() + 1);
        long kept = firstNewerThan(trim.latestMillis(), stream, bounds.first(), limit);
        if (kept == end && bounds.begins() < end && trim.lastDeletedVersion() >= end - 1) {
            commands.add(RedisCliCommand.of(stream.command("ETRIM", "ALL", "FORCE")));
        } else if (kept > bounds.first()) {
            commands.add(RedisCliCommand.of(stream.command("ETRIM", "BEFORE", kept, "FORCE")));
        }
    }

    /** Returns the position of the first event after a time, from {@code from} up to a limit. */
    private long firstNewerThan(long millis, StreamRef stream, long from, long limit)
            throws IOException {
        long next = from;
        while (next < limit) {
            List<RespValue.Dictionary> events =
                    StreamRef.eventsOf(
                            job.link()
                                    .call(stream.command("ESCAN", next, limit - 1, "PREVIEW", 0)));
            if (events.isEmpty()) {
                break;
            }
            for (RespValue.Dictionary event : events) {
                if (event.number("timestamp") > millis) {
                    return next;
                }
                next = event.number("stream_version") + 1;
            }
        }
        return next;
    }

    /** Returns true if a stream of the prefix begins with an old event that the file lacks. */
    private boolean hasExpiredEvents(
            SourceTrims.PrefixTrim trim, Slice slice, StreamComparison comparison)
            throws IOException {
        StreamListing listing = StreamListing.ofStreams(job.link(), trim.prefix());
        while (listing.hasMore()) {
            List<StreamRef> streams = new ArrayList<>();
            for (RespValue.Dictionary entry : listing.nextPage()) {
                StreamRef stream = streamOf(entry);
                if (slice.contains(stream.hash())
                        && StreamRef.hasApplicationEvents(stream.name())
                        && trim.tombstone().mayCoverStream(StreamId.of(stream.name()))) {
                    streams.add(stream);
                }
            }
            for (var stream : StreamBounds.of(streams, job.link()).entrySet()) {
                StreamMatch match = comparison.matchOf(stream.getKey().hash());
                long first = stream.getValue().first();
                if ((match == null || first < match.firstStored())
                        && firstNewerThan(trim.latestMillis(), stream.getKey(), first, first + 1)
                                > first) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * An export has the deadline of each stream whose last event it has. A pending deadline is
     * therefore canceled if the file has neither a deadline nor a new event for its stream.
     */
    private void findCanceledDeadlines(Slice slice, StreamComparison comparison)
            throws IOException {
        StreamListing listing = StreamListing.ofDeadlines(job.link(), "");
        while (listing.hasMore()) {
            for (RespValue.Dictionary deadline : listing.nextPage()) {
                StreamRef stream = streamOf(deadline);
                if (!slice.contains(stream.hash()) || job.prescan().hasDeadlineOf(stream)) {
                    continue;
                }
                StreamMatch match = comparison.matchOf(stream.hash());
                long version = deadline.number("stream_version");
                boolean isCanceled =
                        match == null
                                ? hasNoEventsInSource(stream, version)
                                : match.hasStoredExportedLine()
                                        && match.lastStored() == version
                                        && !match.hasNewLines();
                if (isCanceled) {
                    List<Object> command = stream.command("ELATER");
                    command.add(1, "NEVER");
                    commands.add(RedisCliCommand.of(command));
                }
            }
        }
    }

    /**
     * Returns true if the file lacks a stream because it never had events, or has lost them all.
     */
    private boolean hasNoEventsInSource(StreamRef stream, long lastVersionHere) {
        SourceTrims.Trim trim = job.prescan().trims().byStream().get(stream);
        return trim == null
                ? isSecondCopy && lastVersionHere < 0
                : trim.lastVersion() >= lastVersionHere;
    }

    private StreamRef streamOf(RespValue.Dictionary entry) throws IOException {
        String name = entry.text("stream_id");
        try {
            return new StreamRef(
                    name, keys.remap(name, UUID.fromString(entry.text("partition_key"))));
        } catch (BadLineException e) {
            throw new IOException("the server lists a stream under a key that it rejects", e);
        }
    }

    /** Returns a message for each kind of difference. */
    List<String> rejections() {
        List<String> rejections = new ArrayList<>();
        if (!commands.isEmpty()) {
            rejections.add(
                    "this store has events or deadlines that the source of the file seems to have"
                        + " deleted, trimmed or canceled, and an import deletes nothing. To keep"
                        + " them, add --keep-deleted. If this store is a copy of that source, and"
                        + " the file is an export without filters, you can instead remove them with"
                        + " these commands, and repeat the import:"
                            + RedisCliCommand.list(commands.stream().sorted().toList()));
        }
        if (!expiredPrefixes.isEmpty()) {
            rejections.add(
                    "this store has events that seem to have expired in the source of the file, in"
                            + " the"
                            + " streams %s. To keep them until they expire here, add --keep-deleted."
                                    .formatted(
                                            ControlCharacters.escape(
                                                    String.join(", ", expiredPrefixes)))
                            + " Otherwise import the file into an empty store");
        }
        return rejections;
    }
}
