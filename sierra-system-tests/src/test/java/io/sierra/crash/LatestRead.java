package io.sierra.crash;

import static io.sierra.crash.ClusterWriter.keyOf;
import static io.sierra.crash.ClusterWriter.sharedStream;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.crash.ClientReplyHistory.SharedEvent;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;

/**
 * The kinds of read whose reply reveals the latest version of a partition's shared stream, or the
 * partition's latest sequence. Each is given an acknowledged event of that stream.
 */
enum LatestRead {
    ESVER,
    EPSEQ,
    ESCAN,
    EPSCAN,
    EGET,
    XLEN,
    XREVRANGE,
    ESTREAMS,
    ECOUNT,
    EREAD;

    /** Returns false for the reads that ask the leader in every mode. */
    boolean isPlain() {
        return this != ESVER && this != EPSEQ;
    }

    boolean isAboutPartition() {
        return this == EPSEQ || this == EPSCAN;
    }

    List<Object> command(SharedEvent known) {
        String stream = sharedStream(known.partition());
        Object key = keyOf(known.partition());
        return switch (this) {
            case ESVER -> List.of(this, stream, "PARTITION_KEY", key);
            case EPSEQ -> List.of(this, known.partition());
            case ESCAN -> List.of(this, stream, "+", "-", "COUNT", 1, "PARTITION_KEY", key);
            case EPSCAN -> List.of(this, known.partition(), "+", "-", "COUNT", 1);
            case EGET -> List.of(this, known.id());
            case XLEN -> List.of(this, stream);
            case XREVRANGE -> List.of(this, stream, "+", "-", "COUNT", 1);
            case ESTREAMS -> List.of(this, "PREFIX", stream, "WITH", "VERSION");
            case ECOUNT -> List.of(this, "PREFIX", stream);
            case EREAD -> List.of(this, "PARTITION_KEY", key, "STREAMS", stream, known.version());
        };
    }

    /**
     * Returns the latest version or sequence according to a reply, with -1 for none. A lookup or a
     * poll reveals it only by missing the known event: it is then at most the previous version.
     */
    OptionalLong latestIn(RespValue reply, SharedEvent known) throws IOException {
        return switch (this) {
            case ESVER, EPSEQ -> OptionalLong.of(numberOf(reply));
            case ESCAN -> first(Replies.eventsOf(reply), "stream_version");
            case EPSCAN -> first(Replies.eventsOf(reply), "partition_sequence");
            case XLEN -> OptionalLong.of(numberOf(reply) - 1);
            case XREVRANGE -> OptionalLong.of(versionOfFirstEntry(reply));
            case ESTREAMS ->
                    first(Replies.mapsOf(reply.asDictionary().get("streams")), "stream_version");
            case ECOUNT -> OptionalLong.of(reply.asDictionary().number("events") - 1);
            case EGET, EREAD ->
                    reply instanceof Dictionary
                            ? OptionalLong.empty()
                            : OptionalLong.of(known.version() - 1);
        };
    }

    private static long numberOf(RespValue reply) {
        return reply instanceof RespValue.Int(long value) ? value : -1;
    }

    private static OptionalLong first(List<Dictionary> maps, String field) throws IOException {
        return OptionalLong.of(maps.isEmpty() ? -1 : maps.getFirst().number(field));
    }

    private static long versionOfFirstEntry(RespValue reply) {
        if (reply instanceof RespValue.Array(var entries)
                && !entries.isEmpty()
                && entries.getFirst() instanceof RespValue.Array(var entry)) {
            String id = entry.getFirst().toString();
            return Long.parseLong(id.substring(id.indexOf('-') + 1));
        }
        return -1;
    }
}
