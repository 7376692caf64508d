package io.sierra.cluster.internal;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;

/** Converts between current append requests and the deprecated requests of release 0.1.0. */
@SuppressWarnings("deprecation")
public final class LegacyAppendAdapter {
    private LegacyAppendAdapter() {}

    /** Returns a current request that reports its result to the sink of {@code request}. */
    public static AppendRequest toCurrent(io.sierra.cluster.AppendRequest request) {
        return new CurrentRequest(request);
    }

    /** Returns the deprecated request that {@code request} stands for, or an adapter. */
    public static io.sierra.cluster.AppendRequest toLegacy(AppendRequest request) {
        return request instanceof CurrentRequest current
                ? current.legacy
                : new LegacyRequest(request);
    }

    private static final class CurrentRequest extends AppendRequest {
        private final io.sierra.cluster.AppendRequest legacy;

        CurrentRequest(io.sierra.cluster.AppendRequest legacy) {
            super(
                    legacy.command().partitionKey(),
                    legacy.command().events(),
                    legacy.command().checks(),
                    new CurrentSink(legacy.sink()));
            this.legacy = legacy;
        }

        @Override
        public boolean reportsIdConflictLast() {
            return legacy.judgesIdsLast();
        }
    }

    /** Adapters of the same sink are equal, so that a batch flushes the sink only once. */
    private record CurrentSink(io.sierra.cluster.AppendSink legacy) implements AppendSink {
        @Override
        public void completed(AppendRequest request, AppendResult result) {
            legacy.completed(((CurrentRequest) request).legacy, result);
        }

        @Override
        public void flush() {
            legacy.flush();
        }
    }

    private static final class LegacyRequest extends io.sierra.cluster.AppendRequest {
        private final AppendRequest current;

        LegacyRequest(AppendRequest current) {
            super(
                    new Command.AppendMany(
                            current.partitionKey(), current.events(), current.checks()),
                    new LegacySink(current.sink()));
            this.current = current;
        }

        @Override
        public boolean judgesIdsLast() {
            return current.reportsIdConflictLast();
        }
    }

    private record LegacySink(AppendSink current) implements io.sierra.cluster.AppendSink {
        @Override
        public void completed(io.sierra.cluster.AppendRequest request, AppendResult result) {
            current.completed(((LegacyRequest) request).current, result);
        }

        @Override
        public void flush() {
            current.flush();
        }
    }
}
