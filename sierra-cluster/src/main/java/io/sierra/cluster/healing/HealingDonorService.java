package io.sierra.cluster.healing;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.healing.HealingDonors;
import io.sierra.storage.healing.HealingEntryDonor;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves intact log entries to other nodes that are repairing corrupt segments. Runs on a thread
 * that exists only while requests arrive.
 */
final class HealingDonorService {
    private static final Logger LOG = LoggerFactory.getLogger(HealingDonorService.class);

    private static final long IDLE_SECONDS = 30;

    /** Thread-local, so that the donor's cached scans are freed when the idle thread ends. */
    @SuppressWarnings("ThreadLocalUsage")
    private final ThreadLocal<HealingEntryDonor> donor;

    private final PeerMessageSender sender;
    private final ThreadPoolExecutor thread;

    /** The nodes whose request is queued or running. */
    private final Set<Integer> waitingNodes = ConcurrentHashMap.newKeySet();

    HealingDonorService(List<Bucket> buckets, PeerMessageSender sender) {
        this.sender = sender;
        this.thread =
                new ThreadPoolExecutor(
                        1,
                        1,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        Thread.ofPlatform().daemon().name("sierra-healing-donor").factory(),
                        new ThreadPoolExecutor.DiscardPolicy());
        this.thread.allowCoreThreadTimeOut(true);
        this.donor = ThreadLocal.withInitial(() -> new HealingEntryDonor(buckets));
    }

    /**
     * Never blocks. Accepts one request per node at a time, because nodes repeat their requests.
     */
    void onRequest(int node, long number, MessageReader in) {
        if (waitingNodes.add(node)) {
            thread.execute(() -> answer(node, number, in));
        }
    }

    private void answer(int node, long number, MessageReader in) {
        HealingDonors.Reply reply;
        try {
            reply = fetch(node, in);
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot supply log entries to node {}: {}", node, e.toString());
            var _ =
                    sender.send(
                            node,
                            HealingMessages.encodeFailure(number, String.valueOf(e.getMessage())));
            return;
        }
        boolean isLarge = !reply.entries().isEmpty() && reply.entries().getLast().isLarge();
        var _ =
                isLarge
                        ? sender.stream(node, HealingMessages.streamReply(number, reply))
                        : sender.send(node, HealingMessages.encodeReply(number, reply));
    }

    private HealingDonors.Reply fetch(int node, MessageReader in) throws IOException {
        try {
            return donor.get().handleFetch(HealingMessages.decodeRequest(in));
        } finally {
            waitingNodes.remove(node);
        }
    }

    /** Does not wait for the current request, which only reads files. */
    void close() {
        thread.shutdown();
        thread.getQueue().clear();
    }
}
