package io.sierra.cluster.transport;

import io.sierra.storage.concurrent.PerThreadBatch;
import io.sierra.storage.read.OffHeapBytes;

/** Lets tests in other packages observe the current thread's {@link PerThreadBatch}. */
public final class SendRoundProbe implements PeerLink.Owner {
    /** Queues a message on a link that has no connection. */
    public boolean queueMessage() {
        PeerId id = PeerId.ofThisProcess(1);
        return new PeerLink(id.toAddress(), id, this, new ReceiveBufferLimiter(0))
                .offer(new byte[1]);
    }

    public boolean awaitsFlush() {
        return PerThreadBatch.hasDeferredSignals();
    }

    @Override
    public PeerLink.Hello handshake() {
        return PeerLink.Hello.NONE;
    }

    @Override
    public boolean isConnected(PeerLink link) {
        return false;
    }

    @Override
    public void send(PeerLink link, byte[] array, int length) {}

    @Override
    public boolean onHandshake(PeerLink link, byte[] hello) {
        return true;
    }

    @Override
    public void onMessage(PeerLink link, byte[] message) {}

    @Override
    public void onLargeMessage(PeerLink link, OffHeapBytes message) {}
}
