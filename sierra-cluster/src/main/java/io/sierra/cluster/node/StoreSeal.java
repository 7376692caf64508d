package io.sierra.cluster.node;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.erase.Tombstone;

/** Decides which appends a store still accepts after a restored store has replaced it. */
public final class StoreSeal {
    private StoreSeal() {}

    /** A sealed store accepts only erasures and changes to users, which protect its data. */
    public static boolean rejects(StoreEngine store, AppendRequest request) {
        if (!store.restoreState().state().isSealed()) {
            return false;
        }
        int partitionId = store.partitioning().partitionOf(request.partitionKey());
        for (NewEvent event : request.events()) {
            boolean isErasure = Tombstone.isErasure(partitionId, request.partitionKey(), event);
            if (!isErasure && !event.streamId().equals(SystemStreams.USERS)) {
                return true;
            }
        }
        return false;
    }
}
