package io.sierra.cluster.consistency;

import io.sierra.cluster.replica.PublishedTerms;
import io.sierra.cluster.replica.TermReport;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The term reports of all replicas of one node (rule B7). A message has the identifier of the
 * terms, then the terms unless the receiver knows that identifier, and then the ends.
 *
 * @param termsId changes with the terms, and when the node restarts
 * @param terms by partition id, without their ends
 * @param ends the ends of the leaders' reports, in partition order
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record NodeReport(long termsId, SortedMap<Integer, TermReport> terms, long[] ends) {
    /** Returns this node's current report, or null if a store has a failure. */
    static @Nullable NodeReport of(PublishedTerms published, RequestNumbers numbers) {
        long[] ends = published.readEnds();
        return ends == null
                ? null
                : new NodeReport(numbers.toWire(published.version()), published.reports(), ends);
    }

    void write(long knownTermsId, MessageWriter out) {
        out.writeLong(termsId);
        if (termsId != knownTermsId) {
            TermReportCodec codec = new TermReportCodec();
            out.writeVarLong(terms.size());
            terms.forEach((id, report) -> codec.write(report, out.writeVarLong(id)));
        }
        out.writeVarLong(ends.length);
        for (long end : ends) {
            out.writeVarLong(end);
        }
    }

    /** Reads the response to a request that has named the terms of {@code known}. */
    static NodeReport read(MessageReader in, @Nullable NodeReport known) {
        long termsId = in.readLong();
        SortedMap<Integer, TermReport> terms =
                known != null && known.termsId == termsId ? known.terms : readTerms(in);
        long[] ends = new long[in.readCount()];
        for (int i = 0; i < ends.length; i++) {
            ends[i] = in.readVarLong();
        }
        return new NodeReport(termsId, terms, ends);
    }

    private static SortedMap<Integer, TermReport> readTerms(MessageReader in) {
        SortedMap<Integer, TermReport> terms = new TreeMap<>();
        TermReportCodec codec = new TermReportCodec();
        for (int left = in.readCount(); left > 0; left--) {
            terms.put(in.readVarInt(), codec.read(in));
        }
        return terms;
    }
}
