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
        out.int64(expired.endSequence()).int64(expired.lostSequence());
        out.list(
                expired.lastVersions(),
                last ->
                        out.number(last.sequence())
                                .int64(last.stream().high())
                                .int64(last.stream().low())
                                .number(last.version()));
    }

    static ExpiredRange read(MessageReader in) {
        long end = in.int64();
        long lost = in.int64();
        List<ExpiredRange.LastVersion> versions =
                in.list(() ->
                        new ExpiredRange.LastVersion(
                                in.number(), new StreamKey(in.int64(), in.int64()), in.number()));
        return new ExpiredRange(end, lost, versions);
    }

    /** Extends the answer for a single sequence. */
    static void writeLoss(@Nullable LostEventRange loss, MessageWriter out) {
        if (loss != null) {
            out.number(loss.firstSequence()).number(loss.endSequence());
            out.list(
                    loss.versions(),
                    lost ->
                            out.int64(lost.keyHigh())
                                    .int64(lost.keyLow())
                                    .number(lost.firstVersion())
                                    .number(lost.count()));
        }
    }

    /** Reads a whole answer, and returns only its loss. */
    static @Nullable LostEventRange readLoss(MessageReader in) {
        var _ = read(in);
        if (!in.hasMore()) {
            return null;
        }
        long first = in.number();
        long end = in.number();
        List<LostEntries.Versions> versions =
                in.list(() ->
                        new LostEntries.Versions(
                                in.int64(), in.int64(), in.number(), in.smallNumber()));
        return new LostEventRange(first, end, versions);
    }
}
