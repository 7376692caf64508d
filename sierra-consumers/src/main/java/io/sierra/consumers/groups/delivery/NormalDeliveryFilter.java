package io.sierra.consumers.groups.delivery;

import static io.sierra.storage.read.EventFieldCopier.streamIdBytesOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.PartitionAck;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.storage.read.EventView;

/**
 * Decides which events of a partition a consumer group member receives in normal order. It skips
 * the events before the checkpoint, and those of failed streams, which are retried separately.
 *
 * @param next the stored checkpoint
 * @param suspectsEnd events before this sequence may be poison, and are delivered one at a time
 * @param failed the streams that only a {@link RetryReader} delivers
 */
public record NormalDeliveryFilter(long epoch, long next, long suspectsEnd, FailedStreams failed) {
    /** Delivers all events, as many at a time as the window allows. */
    static final NormalDeliveryFilter PLAIN = new NormalDeliveryFilter(0, 0, 0, FailedStreams.NONE);

    static NormalDeliveryFilter of(GroupPartitionState partition) {
        return new NormalDeliveryFilter(
                partition.failures().epoch(),
                partition.next(),
                partition.failures().suspectsEnd(),
                partition.failures().failed());
    }

    NormalDeliveryFilter advanced(StreamRetryProgress progress) {
        return new NormalDeliveryFilter(
                epoch, next, suspectsEnd, failed.applyRetryProgress(progress, next));
    }

    boolean repeats(NormalDeliveryFilter other) {
        return epoch == other.epoch && next == other.next && failed.isUnchangedFrom(other.failed);
    }

    /** See {@link PartitionAck#withheldStreamsDigest}. */
    public long withheldStreamsDigest() {
        return PartitionAck.digestOf(failed);
    }

    public boolean shouldDeliver(EventView event) {
        return event.partitionSequence() >= next
                && (failed.isEmpty()
                        || failed.find(new String(streamIdBytesOf(event), UTF_8)) == null);
    }
}
