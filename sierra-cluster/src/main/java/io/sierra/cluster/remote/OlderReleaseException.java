package io.sierra.cluster.remote;

import java.io.IOException;

/** Refusal of a read that only nodes could answer whose release does not know the question. */
public final class OlderReleaseException extends IOException {
    private static final long serialVersionUID = 1;

    OlderReleaseException(String refusal) {
        super(refusal);
    }
}
