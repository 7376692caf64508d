package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.agrona.collections.Long2LongHashMap;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * Detects lines that an earlier import already stored. The server forgets the ids of expired
 * events, so it would append their lines again, and a retention policy would then delete newer
 * events.
 *
 * <p>Events expire oldest first, so the last stored line of a stream shows how far the earlier
 * import got. If that line has expired too, the only evidence is the age of the next line.
 */
final class ReimportDetector {
    /** The timestamp of a line that may have been imported before. */
    private record Candidate(StreamRef stream, long millis, StreamBounds bounds) {}

    private final @Nullable Long fileMillis;

    /** The line number of the last stored line, by stream hash. */
    private final Long2LongHashMap lastStored = new Long2LongHashMap(0);

    /** Hashes of the streams whose next line needs no age check. */
    private final LongHashSet checked = new LongHashSet();

    private final Map<StreamRef, Candidate> candidates = new HashMap<>();
    private final Set<StreamRef> tooOld = new HashSet<>();

    /** Creates a detector that assumes {@code fileMillis}, if known, for untimestamped lines. */
    ReimportDetector(@Nullable Long fileMillis) {
        this.fileMillis = fileMillis;
    }

    /** Records that the server already has a line, at the given stream version. */
    void onStored(ImportBatch.Item item, long version, StreamBounds bounds) {
        StreamRef stream = item.event().streamRef();
        long hash = stream.hash();
        lastStored.put(hash, item.location().lineNumber());
        candidates.remove(stream);
        tooOld.remove(stream);
        // The server knows expired ids until compaction, which may not remove the oldest first.
        if (version + 1 < bounds.first()) {
            checked.remove(hash);
        } else {
            checked.add(hash);
        }
    }

    void onMissing(ImportBatch.Item item, StreamBounds bounds) {
        StreamRef stream = item.event().streamRef();
        Long timestamp = item.event().timestampMillis();
        Long millis = timestamp == null ? fileMillis : timestamp;
        if (millis != null && bounds.hasLostEvents() && checked.add(stream.hash())) {
            candidates.put(stream, new Candidate(stream, millis, bounds));
        }
    }

    /**
     * Checks whether the newly recorded lines are old enough to have been trimmed. Compares each
     * with its stream's last trimmed time and oldest event (tombstones of 0.2.0 record no time).
     */
    void checkAges(ReconnectingClient link) throws IOException {
        List<Candidate> batch = List.copyOf(candidates.values());
        candidates.clear();
        List<List<Object>> commands = new ArrayList<>();
        for (Candidate candidate : batch) {
            List<Object> eslife = candidate.stream().command("ESLIFE");
            ImportBatch.addOption(eslife, "WITH", "TRIMMED");
            commands.add(eslife);
            commands.add(candidate.stream().previewFrom("-", "+"));
        }
        Iterator<RespValue> replies = link.callAll(commands, "NOPERM").iterator();
        for (Candidate candidate : batch) {
            if (candidate.millis() <= ageLimit(replies.next(), replies.next())) {
                tooOld.add(candidate.stream());
            }
        }
    }

    /** Returns the latest timestamp that a line may have had if it was imported and has expired. */
    private static long ageLimit(RespValue eslife, RespValue firstPage) throws IOException {
        Long trimmed =
                eslife instanceof RespValue.Dictionary fields
                                && fields.get("latest_trimmed_time")
                                        instanceof RespValue.Int(long millis)
                        ? millis
                        : null;
        long limit = Objects.requireNonNullElse(trimmed, Long.MIN_VALUE);
        if (firstPage instanceof RespValue.Failed) {
            return limit;
        }
        List<RespValue.Dictionary> oldest = StreamRef.eventsOf(firstPage);
        if (oldest.isEmpty()) {
            return Objects.requireNonNullElse(trimmed, Long.MAX_VALUE);
        }
        return oldest.getFirst().number("stream_version") == 0
                ? Long.MIN_VALUE
                : Math.max(limit, oldest.getFirst().number("timestamp"));
    }

    /** Returns a message if a stream's lines could have been imported before and have expired. */
    List<String> rejections() {
        return tooOld.isEmpty()
                ? List.of()
                : List.of(
                        "these streams have lost events to a trim or a retention policy, and their lines are not known to be newer than the lost events and the oldest remaining one:%s%nThe lines may have been imported before and expired. Appending them again can make a policy delete newer events. If they are new, use --append-older"
                                .formatted(StreamRef.list(tooOld)));
    }

    /** Returns true if the server has this line or a later line of the same stream. */
    boolean wasReached(ImportBatch.Item item) {
        return !lastStored.isEmpty()
                && item.location().lineNumber() <= lastStored.get(item.event().streamHash());
    }
}
