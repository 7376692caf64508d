package io.sierra.storage.agent;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the results of a batch of appends to their callbacks ({@link AppendSink}), and then
 * flushes each callback once for the whole batch.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class AppendResultDispatcher {
    /** Preallocated capacity, so that delivering a result does not fail on a full heap. */
    private static final int INITIAL_CAPACITY = 16;

    /** Sinks that have received results since the last flush. */
    private final List<AppendSink> sinks = new ArrayList<>(INITIAL_CAPACITY);

    private @Nullable AppendSink lastSink;

    /** Delivers a result. The sink may defer processing it until the next {@link #flush}. */
    @SuppressWarnings("ReferenceEquality") // checked for every append; equals would be slower
    public void dispatch(AppendRequest request, AppendResult result) {
        AppendSink sink = request.sink();
        sink.onCompleted(request, result);
        if (sink != lastSink && !sinks.contains(sink)) {
            sinks.add(sink);
        }
        lastSink = sink;
    }

    /** Flushes the sinks that have received results since the last call. */
    public void flush() {
        for (int i = 0; i < sinks.size(); i++) { // a lambda would allocate on first use
            sinks.get(i).flush();
        }
        sinks.clear();
        lastSink = null;
    }
}
