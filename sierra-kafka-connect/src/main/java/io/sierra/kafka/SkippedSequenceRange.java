package io.sierra.kafka;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * A range of sequences in a store partition that the connector has read after its last record
 * there, without finding anything to publish. The range is saved in the offsets, so that a
 * restarted task does not read it again and report the events that have since expired there as
 * missing.
 *
 * <p>Connect stores offsets only with records, so the record of any partition can carry a range. A
 * range applies only if it starts at its own partition's offset, which makes it independent of the
 * order in which Connect commits the partitions.
 *
 * @param end exclusive
 * @param hash the hash of the event before {@code end}
 */
record SkippedSequenceRange(int partition, long start, long end, int hash) {
    private static final int FIELD_COUNT = 4;

    long length() {
        return end - start;
    }

    static String encodeAll(List<SkippedSequenceRange> ranges) {
        return ranges.stream().map(SkippedSequenceRange::encode).collect(joining(","));
    }

    static List<SkippedSequenceRange> decodeAll(String text) {
        return Stream.of(text.split(",", -1)).map(SkippedSequenceRange::decode).toList();
    }

    private String encode() {
        return partition + ":" + start + ":" + end + ":" + hash;
    }

    private static SkippedSequenceRange decode(String text) {
        String[] fields = text.split(":", -1);
        if (fields.length != FIELD_COUNT) {
            throw malformed(text);
        }
        try {
            return new SkippedSequenceRange(
                    Integer.parseInt(fields[0]),
                    Long.parseLong(fields[1]),
                    Long.parseLong(fields[2]),
                    Integer.parseInt(fields[3]));
        } catch (NumberFormatException e) {
            throw malformed(text);
        }
    }

    private static ConnectException malformed(String text) {
        return new ConnectException("The offset has a malformed passed range: " + text);
    }
}
