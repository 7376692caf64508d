package io.sierra.server.cli.store;

import io.sierra.storage.check.Damage;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;

/** An output format of {@code sierradb dump}. */
interface FramePrinter {

    /** Prints a frame without its events. */
    void frame(String file, FrameReader frame) throws IOException;

    /** Prints the frame reader's current event. */
    void event(String file, FrameReader frame) throws IOException;

    void damage(String file, Damage damage) throws IOException;

    void missing(String file) throws IOException;

    /** Prints the offset at which a segment's log ends, and whether a torn write follows. */
    void end(String file, long fileOffset, boolean tornTail) throws IOException;
}
