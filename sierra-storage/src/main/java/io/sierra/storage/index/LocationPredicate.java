package io.sierra.storage.index;

import java.io.IOException;

/** Tests a candidate location by reading the frame there. */
@FunctionalInterface
public interface LocationPredicate {

    /** Returns true to accept the {@link FrameLocation} and end the search. */
    boolean test(long location) throws IOException;
}
