package io.sierra.cluster.remote;

import io.sierra.storage.EventStore;

/**
 * @deprecated Use {@link FormerReplicas}.
 */
@Deprecated
public final class LeftCopies {
    private final FormerReplicas replicas;

    public LeftCopies(EventStore store, RemotePartitions remote) {
        replicas = new FormerReplicas(store, remote);
    }

    public void followErasures() {
        replicas.followErasures();
    }
}
