package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEventRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes ranges of expired or lost events in messages between nodes. */
final class ExpiredRangeCodec {
    private ExpiredRangeCodec() {}

    static void write(ExpiredRange expired, MessageWriter out) {
        out.writeLong(expired.endSequence()).writeLong(expired.lostSequence());
        out.writeList(
                expired.lastVersions(),
                last ->
                        out.writeVarLong(last.sequence())
                                .writeLong(last.stream().high())
                                .writeLong(last.stream().low())
                                .writeVarLong(last.version()));
    }

    static ExpiredRange read(MessageReader in) {
        long end = in.readLong();
        long lost = in.readLong();
        List<ExpiredRange.LastVersion> versions =
                in.readList(() ->
                        new ExpiredRange.LastVersion(
                                in.readVarLong(),
                                new StreamKey(in.readLong(), in.readLong()),
                                in.readVarLong()));
        return new ExpiredRange(end, lost, versions);
    }

    /** Writes the answer to a search for a loss. */
    static void writeWithLossTime(ExpiredRange found, MessageWriter out) {
        write(found, out);
        out.writeVarLong(found.lostMillis());
    }

    /** Reads such an answer. Protocol 14 has no time, and may have {@link #writeLoss} instead. */
    static ExpiredRange readWithLossTime(MessageReader in) {
        ExpiredRange found = read(in);
        long millis = in.hasMore() ? in.readVarLong() : 0;
        return in.hasMore()
                ? found
                : new ExpiredRange(
                        found.endSequence(), found.lostSequence(), found.lastVersions(), millis);
    }

    /** Extends the answer for a single sequence. */
    static void writeLoss(@Nullable LostEventRange loss, MessageWriter out) {
        if (loss != null) {
            out.writeVarLong(loss.firstSequence()).writeVarLong(loss.endSequence());
            out.writeList(
                    loss.versions(),
                    lost ->
                            out.writeLong(lost.keyHigh())
                                    .writeLong(lost.keyLow())
                                    .writeVarLong(lost.firstVersion())
                                    .writeVarLong(lost.count()));
        }
    }

    /** Reads a whole answer, and returns only its loss. */
    static @Nullable LostEventRange readLoss(MessageReader in) {
        var _ = read(in);
        if (!in.hasMore()) {
            return null;
        }
        long first = in.readVarLong();
        long end = in.readVarLong();
        List<LostEntries.Versions> versions =
                in.readList(() ->
                        new LostEntries.Versions(
                                in.readLong(), in.readLong(), in.readVarLong(), in.readVarInt()));
        return new LostEventRange(first, end, versions);
    }
}
