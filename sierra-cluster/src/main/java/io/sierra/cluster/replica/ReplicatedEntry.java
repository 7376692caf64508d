package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.VoterConfiguration;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import org.jspecify.annotations.Nullable;

/** Adapts an encoded entry of the store to the replication protocol's entry interface. */
record ReplicatedEntry(EncodedEntry encoded) implements ReplicaLog.Entry {
    @Override
    public long term() {
        return encoded.term();
    }

    @Override
    public @Nullable VoterConfiguration configuration() {
        return encoded.kind() == FrameKind.CONFIGURATION
                ? ConfigurationCodec.decode(encoded.body())
                : null;
    }

    @Override
    public boolean isLost() {
        return encoded.kind() == FrameKind.LOST;
    }

    @Override
    public boolean hasEstimatedEnd() {
        return isLost() && encoded.decodeRange().hasEstimatedEnd();
    }

    @Override
    public long indexCount() {
        return encoded.lastLogIndex() + 1 - encoded.logIndex();
    }

    @Override
    public ReplicaLog.Entry withoutFirst(long indexes) {
        return new ReplicatedEntry(encoded.suffixFrom(encoded.logIndex() + indexes));
    }

    @Override
    public int lengthBytes() {
        return encoded.lengthBytes();
    }

    @Override
    public ReplicaLog.Entry retained() {
        return new ReplicatedEntry(encoded.onHeap());
    }

    int heapBytes() {
        return encoded.heapBytes();
    }
}
