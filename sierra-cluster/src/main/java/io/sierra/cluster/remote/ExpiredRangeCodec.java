package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostRange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

final class ExpiredRangeCodec {
    private ExpiredRangeCodec() {}

    static void write(ExpiredRange expired, MessageWriter out) {
        out.int64(expired.endSequence())
                .int64(expired.lostSequence())
                .number(expired.lastVersions().size());
        for (ExpiredRange.LastVersion last : expired.lastVersions()) {
            out.number(last.sequence())
                    .int64(last.stream().high())
                    .int64(last.stream().low())
                    .number(last.version());
        }
    }

    static ExpiredRange read(MessageReader in) {
        long end = in.int64();
        long lost = in.int64();
        List<ExpiredRange.LastVersion> versions = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            versions.add(
                    new ExpiredRange.LastVersion(
                            in.number(), new StreamKey(in.int64(), in.int64()), in.number()));
        }
        return new ExpiredRange(end, lost, versions);
    }

    /**
     * Extends the answer for a single sequence. Releases before 0.6.0 omit and ignore this part.
     */
    static void writeLoss(@Nullable LostRange loss, MessageWriter out) {
        if (loss != null) {
            out.number(loss.firstSequence())
                    .number(loss.endSequence())
                    .number(loss.versions().size());
            for (LostEntries.Versions lost : loss.versions()) {
                out.int64(lost.keyHigh())
                        .int64(lost.keyLow())
                        .number(lost.firstVersion())
                        .number(lost.count());
            }
        }
    }

    /** Reads a whole answer, and returns only its loss. */
    static @Nullable LostRange readLoss(MessageReader in) {
        var _ = read(in);
        if (!in.hasMore()) {
            return null;
        }
        long first = in.number();
        long end = in.number();
        List<LostEntries.Versions> versions = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            versions.add(
                    new LostEntries.Versions(
                            in.int64(), in.int64(), in.number(), in.smallNumber()));
        }
        return new LostRange(first, end, versions);
    }
}
