package io.sierra.cluster.transport;

import org.jgroups.Message;
import org.jgroups.util.MaxOneThreadPerSender;

/**
 * A JGroups policy that delivers the messages from other nodes ({@link PeerLink}) on the socket's
 * reader thread. The receivers only queue them, so a hand-over to another thread would double the
 * cost.
 */
final class DirectDeliveryPolicy extends MaxOneThreadPerSender {
    @Override
    public boolean process(Message message, boolean outOfBand) {
        if (!PerPeerMessageBundler.isDirect(message)) {
            return super.process(message, outOfBand);
        }
        tp.passMessageUp(
                message,
                /* perform_cluster_name_matching= */ true,
                /* multicast= */ false,
                /* discard_own_mcast= */ false);
        return true;
    }
}
