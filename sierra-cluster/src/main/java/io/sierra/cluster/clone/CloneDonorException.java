package io.sierra.cluster.clone;

/** Thrown if a node must stop copying data files from its current source node (the donor). */
final class CloneDonorException extends Exception {
    CloneDonorException(String reason) {
        super(reason);
    }
}
