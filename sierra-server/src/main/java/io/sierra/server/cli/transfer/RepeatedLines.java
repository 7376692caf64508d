package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.server.cli.tool.CommandFailedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.agrona.collections.Long2LongHashMap;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the lines that an earlier import has stored. The server forgets the ids of expired events,
 * so it would append their lines again, and a retention policy would then delete newer events.
 *
 * <p>Events expire oldest first. Therefore the last stored line of a stream marks how far the
 * earlier import got. If that line has expired too, only the age of the next line gives a hint.
 */
final class RepeatedLines {
    /** The time of a line that may have been imported before. */
    private record Candidate(StreamRef stream, long millis, StreamBounds bounds) {}

    private final @Nullable Long fileMillis;

    /** Number of the last stored line, by hash of the stream. */
    private final Long2LongHashMap lastStored = new Long2LongHashMap(0);

    /** Hashes of the streams whose next line needs no check of its age. */
    private final LongHashSet checked = new LongHashSet();

    private final Map<StreamRef, Candidate> candidates = new HashMap<>();
    private final Set<StreamRef> tooOld = new HashSet<>();

    /**
     * Creates the check of one file.
     *
     * @param fileMillis the time of lines without a timestamp; null if unknown
     */
    RepeatedLines(@Nullable Long fileMillis) {
        this.fileMillis = fileMillis;
    }

    /** Records a line that the server has, as this version. */
    void onStored(Batch.Item item, long version, StreamBounds bounds) {
        StreamRef stream = StreamRef.of(item.event());
        long hash = stream.hash();
        lastStored.put(hash, item.place().lineNumber());
        candidates.remove(stream);
        tooOld.remove(stream);
        // Until compaction the server knows expired ids, and it need not compact the oldest first.
        if (version + 1 < bounds.first()) {
            checked.remove(hash);
        } else {
            checked.add(hash);
        }
    }

    /** Records a line that the server does not have. */
    void onMissing(Batch.Item item, StreamBounds bounds) {
        StreamRef stream = StreamRef.of(item.event());
        Long timestamp = item.event().timestampMillis();
        Long millis = timestamp == null ? fileMillis : timestamp;
        if (millis != null && bounds.hasLostEvents() && checked.add(stream.hash())) {
            candidates.put(stream, new Candidate(stream, millis, bounds));
        }
    }

    /**
     * Compares the lines recorded since the last call with the latest trimmed time of their streams
     * and, because tombstones of 0.2.0 record no time, with the oldest remaining events.
     */
    void checkAges(ServerLink link) throws IOException {
        List<Candidate> batch = List.copyOf(candidates.values());
        candidates.clear();
        List<List<Object>> commands = new ArrayList<>();
        for (Candidate candidate : batch) {
            List<Object> life = candidate.stream().command("ESLIFE");
            Batch.addOption(life, "WITH", "TRIMMED");
            commands.add(life);
            if (candidate.bounds().hasLiveEvents()) {
                List<Object> scan =
                        candidate.stream().command("ESCAN", candidate.bounds().first(), "+");
                Batch.addOption(scan, "COUNT", 1);
                commands.add(scan);
            }
        }
        Iterator<RespValue> replies = link.ask(client -> client.callAll(commands)).iterator();
        for (Candidate candidate : batch) {
            long limit = latestTrimmedMillis(replies.next());
            if (candidate.bounds().hasLiveEvents()) {
                for (RespValue.Dictionary oldest : StreamRef.eventsOf(replies.next())) {
                    limit = Math.max(limit, oldest.number("timestamp"));
                }
            }
            if (candidate.millis() <= limit) {
                tooOld.add(candidate.stream());
            }
        }
    }

    /** The time is unknown if the server is older or the user may not run {@code ESLIFE}. */
    private static long latestTrimmedMillis(RespValue life) throws IOException {
        if (life instanceof RespValue.Failed refusal
                && List.of("INVALIDARG", "NOPERM").contains(refusal.code())) {
            return Long.MIN_VALUE;
        }
        RespValue millis = life.asDictionary().get("latest_trimmed_time");
        return millis instanceof RespValue.Null ? Long.MIN_VALUE : millis.asNumber();
    }

    /**
     * Refuses a file whose lines may have been imported before and have all expired since.
     *
     * @throws CommandFailedException with the names of the streams
     */
    void requireNewer() {
        if (!tooOld.isEmpty()) {
            throw new CommandFailedException(
                    "nothing was imported: these streams have lost events to a trim or a retention policy, and their lines are not newer than the lost events or the oldest remaining one:%s%nThe lines may have been imported before and expired. Appending them again can make a policy delete newer events. If they are new, use --append-older"
                            .formatted(StreamRef.list(tooOld)));
        }
    }

    /** Whether this line or a later one of its stream was found on the server. */
    boolean wasReached(Batch.Item item) {
        return !lastStored.isEmpty()
                && item.place().lineNumber() <= lastStored.get(StreamRef.of(item.event()).hash());
    }
}
