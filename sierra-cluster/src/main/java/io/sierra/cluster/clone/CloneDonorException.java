package io.sierra.cluster.clone;

/** Thrown if a node must stop copying data files from its current source node (the donor). */
final class CloneDonorException extends Exception {
    private static final long serialVersionUID = 1;

    CloneDonorException(String reason) {
        super(reason);
    }
}
