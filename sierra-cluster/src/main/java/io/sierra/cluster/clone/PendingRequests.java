package io.sierra.cluster.clone;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the unanswered requests of a node that is cloning another node's files. Matches replies to
 * requests by number, and resends requests whose replies are overdue.
 */
final class PendingRequests {
    private static final long MIN_RESEND_MILLIS = 250;
    private static final long MAX_RESEND_MILLIS = 4_000;

    private final CloneContext context;
    private final Map<Long, Call> unanswered = new LinkedHashMap<>();

    /**
     * Starts at a random value, so that a restarted node ignores the replies to its predecessor.
     */
    private long nextNumber;

    private long lastChunkMillis;

    /** A request, whose sender polls for the reply. */
    final class Call {
        private final long number = nextNumber++;
        private final int node;
        private final CloneRequest request;
        private long sentMillis;
        private long resendMillis = MIN_RESEND_MILLIS;
        private @Nullable CloneReply reply;

        private Call(int node, CloneRequest request) {
            this.node = node;
            this.request = request;
        }

        /** Returns null until the reply has arrived. */
        @Nullable CloneReply reply() {
            return reply;
        }

        void cancel() {
            unanswered.remove(number);
        }

        private void send() {
            sentMillis = context.now();
            var _ = context.sender().send(node, CloneMessages.encode(number, request));
        }
    }

    PendingRequests(CloneContext context) {
        this.context = context;
        this.nextNumber = context.random().getAsLong();
        this.lastChunkMillis = context.now();
    }

    Call ask(int node, CloneRequest request) {
        Call call = new Call(node, request);
        unanswered.put(call.number, call);
        call.send();
        return call;
    }

    /** Sends a request once, and ignores the reply. */
    void sendOnce(int node, CloneRequest request) {
        new Call(node, request).send();
    }

    void onReply(long number, CloneReply reply) {
        Call call = unanswered.remove(number);
        if (call != null) {
            call.reply = reply;
        }
        if (reply instanceof CloneReply.Chunk) {
            lastChunkMillis = context.now();
        }
    }

    /**
     * Repeats the requests whose replies are overdue. Each arriving chunk restarts the wait of all
     * requests, because their replies may be queued behind the chunks.
     */
    void resendOverdue() {
        for (Call call : unanswered.values()) {
            if (context.now() - Math.max(call.sentMillis, lastChunkMillis) >= call.resendMillis) {
                call.resendMillis = Math.min(2 * call.resendMillis, MAX_RESEND_MILLIS);
                call.send();
            }
        }
    }

    void cancelAll() {
        unanswered.clear();
    }
}
