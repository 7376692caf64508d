package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.segment.EncodedEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Sends the messages of one replica: small ones in batches, and large ones straight from the log's
 * segments.
 *
 * <p>Small messages overtake a large one, and a follower would reject an APPEND that continues
 * entries it has yet to receive. While a large message to a member is in transit, that member
 * therefore gets only APPENDs after index 0, which match every log (rule A10).
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class ReplicaMessageSender {
    private final int partitionId;
    private final Member self;
    private final StoreBackedLog log;
    private final MessageBatcher messages;
    private final Map<Member, StreamedMessage> inTransit = new HashMap<>();

    ReplicaMessageSender(
            int partitionId, Member self, StoreBackedLog log, MessageBatcher messages) {
        this.partitionId = partitionId;
        this.self = self;
        this.log = log;
        this.messages = messages;
    }

    /**
     * Sends a message. Entries that cannot be sent now count as lost, and the protocol resends
     * them.
     */
    void send(Member to, ReplicationMessage message) {
        ReplicationMessage sent =
                isStreamingTo(to) && message instanceof ReplicationMessage.Append append
                        ? asHeartbeat(append)
                        : message;
        MessageCodec.Envelope envelope =
                new MessageCodec.Envelope(partitionId, self.incarnation(), to.incarnation(), sent);
        if (MessageCodec.lengthOf(envelope) <= EncodedEntry.LARGE_BYTES) {
            messages.add(to.node(), envelope);
            return;
        }
        StreamedMessage streamed = MessageCodec.stream(envelope, log::openForSending);
        if (streamed != null) {
            inTransit.put(to, streamed);
            messages.stream(to.node(), streamed);
        }
    }

    private boolean isStreamingTo(Member member) {
        if (inTransit.isEmpty()) {
            return false;
        }
        inTransit.values().removeIf(StreamedMessage::isClosed);
        return inTransit.containsKey(member);
    }

    private static ReplicationMessage asHeartbeat(ReplicationMessage.Append append) {
        return new ReplicationMessage.Append(
                append.term(), append.round(), new TermIndex(0, 0), List.of(), append.watermark());
    }
}
