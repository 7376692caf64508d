package io.sierra.storage.index;

import java.io.IOException;

/**
 * Tests whether a location that an index lookup has found really holds the wanted event, by reading
 * the frame (stored transaction) there.
 */
@FunctionalInterface
public interface FrameLocationPredicate {

    /** Returns true to accept the {@link FrameLocation} and end the search. */
    boolean test(long location) throws IOException;
}
