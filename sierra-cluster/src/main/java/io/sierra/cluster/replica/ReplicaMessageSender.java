package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.ReplicationMessage.Append;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.segment.EncodedEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of one replica: small ones in batches, and large ones straight from the log's
 * segments.
 *
 * <p>Small messages overtake a large one, and a follower would reject an APPEND that continues
 * entries it has yet to receive. While a large message to a member is in transit, that member
 * therefore gets only APPENDs after index 0, which match every log (rule A10). These commit
 * nothing, so the last of them is repeated in its true position afterwards.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class ReplicaMessageSender {
    private final int partitionId;
    private final Member self;
    private final StoreBackedLog log;
    private final MessageBatcher messages;
    private final Map<Member, Transfer> transfers = new HashMap<>();

    /** A large message, and the newest heartbeat that could not follow it yet. */
    private record Transfer(StreamedMessage message, @Nullable Append withheld) {}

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
                message instanceof Append append ? unlessOvertaking(to, append) : message;
        MessageCodec.Envelope envelope =
                new MessageCodec.Envelope(partitionId, self.incarnation(), to.incarnation(), sent);
        if (MessageCodec.lengthOf(envelope) <= EncodedEntry.LARGE_BYTES) {
            messages.add(to.node(), envelope);
            return;
        }
        StreamedMessage streamed = MessageCodec.stream(envelope, log::openForSending);
        if (streamed != null) {
            transfers.put(to, new Transfer(streamed, /* withheld= */ null));
            messages.stream(to.node(), streamed);
        }
    }

    /** Sends the commit index that a large message has held back, once that message has left. */
    void onAck(Member from) {
        Transfer transfer = transferTo(from);
        if (transfer != null && transfer.withheld != null && transfer.message.isClosed()) {
            send(from, transfer.withheld);
        }
    }

    private Append unlessOvertaking(Member to, Append append) {
        Transfer transfer = transferTo(to);
        if (transfer == null) {
            return append;
        }
        if (transfer.message.isClosed()) {
            transfers.remove(to);
            return append;
        }
        transfers.put(to, new Transfer(transfer.message, heartbeat(append, append.previous())));
        return heartbeat(append, new TermIndex(0, 0));
    }

    private @Nullable Transfer transferTo(Member member) {
        return transfers.isEmpty() ? null : transfers.get(member); // hot path: avoids the hash
    }

    private static Append heartbeat(Append append, TermIndex previous) {
        return new Append(append.term(), append.round(), previous, List.of(), append.watermark());
    }
}
