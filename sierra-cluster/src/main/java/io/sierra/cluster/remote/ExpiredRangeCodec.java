package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.StreamKey;
import java.util.ArrayList;
import java.util.List;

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
}
