package io.sierra.server.groups;

import io.sierra.server.groups.internal.FailedStream;
import io.sierra.server.groups.internal.FailedStreams;
import io.sierra.server.groups.internal.PartitionFailures;
import java.util.List;

/**
 * The parked streams and suspected poison events of a consumer group in one partition.
 *
 * @param round the parking epoch, raised by each change that restarts the partition's reader.
 *     Checkpoints of an earlier epoch are ignored, because they skipped different streams
 * @param suspectsEnd events before this sequence are delivered one at a time; 0 for none
 * @param blamed the sequence of the event to which {@code deliveries} refers
 * @param deliveries the failed deliveries of that event; 0 if no event is blamed
 * @param streams a deprecated view of the failed streams
 */
@SuppressWarnings("deprecation")
public record SetAside(
        long round, long suspectsEnd, long blamed, int deliveries, List<AsideStream> streams) {
    /** The state of a partition that has never had a suspect or a parked stream. */
    public static final SetAside NOTHING = new SetAside(0, 0, 0, 0, List.of());

    /** A group's limit of failed streams while the cluster has a node before release 0.7.0. */
    public static final int MAX_STREAMS = 100;

    public SetAside {
        streams = List.copyOf(streams);
    }

    static SetAside of(PartitionFailures failures) {
        List<AsideStream> streams =
                failures.failed().all().stream()
                        .sorted(FailedStream.OLDEST_FIRST)
                        .map(AsideStream::of)
                        .toList();
        return new SetAside(
                failures.epoch(),
                failures.suspectsEnd(),
                failures.blamed(),
                failures.deliveries(),
                streams);
    }

    PartitionFailures toModel() {
        FailedStreams failed = FailedStreams.NONE;
        for (AsideStream stream : streams) {
            failed = failed.with(stream.toFailedStream());
        }
        return new PartitionFailures(round, suspectsEnd, blamed, deliveries, failed);
    }
}
