package io.sierra.cluster.remote;

import java.io.IOException;

/** Thrown if the only nodes that could serve a read run a release that does not support it. */
public final class OlderReleaseException extends IOException {
    private static final long serialVersionUID = 1;

    OlderReleaseException(String refusal) {
        super(refusal);
    }
}
