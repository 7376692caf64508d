package io.sierra.cluster.writers.internal.clone;

/** The clone cannot continue with its current donor. */
final class DonorException extends Exception {
    private static final long serialVersionUID = 1;

    DonorException(String reason) {
        super(reason);
    }
}
