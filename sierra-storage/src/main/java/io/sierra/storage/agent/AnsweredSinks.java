package io.sierra.storage.agent;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Passes results to their sinks, and wakes each sink once for a batch. */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class AnsweredSinks {
    /** Room that is there before it is needed: an answer must not fail for lack of memory. */
    private static final int USUAL_NUMBER = 16;

    /** Sinks that have got results and are not woken yet. */
    private final List<AppendSink> sinks = new ArrayList<>(USUAL_NUMBER);

    private @Nullable AppendSink lastSink;

    /** Passes a result, which its sink may not look at before the next {@link #flush}. */
    public void answer(AppendRequest request, AppendResult result) {
        AppendSink sink = request.sink();
        sink.completed(request, result);
        if (sink != lastSink && !sinks.contains(sink)) {
            sinks.add(sink);
        }
        lastSink = sink;
    }

    /** Wakes the sinks that have got results since the last call. */
    public void flush() {
        for (int i = 0; i < sinks.size(); i++) { // a lambda would need memory at its first use
            sinks.get(i).flush();
        }
        sinks.clear();
        lastSink = null;
    }
}
