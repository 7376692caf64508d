package io.sierra.tools.imports;

/** What the lines of a file reveal about whether its source counts versions from 0 or from 1. */
final class VersionBase {
    private boolean isZero;
    private boolean suggestsOne;

    /** Takes the version that a line has in the file, and its position in the stored stream. */
    void add(long version, long position) {
        isZero |= version == position;
        // A gap in versions that count from 0 has the same effect.
        suggestsOne |= version == position + 1;
    }

    boolean isZero() {
        return isZero;
    }

    boolean isKnown() {
        return isZero || suggestsOne;
    }

    boolean isOne() {
        return suggestsOne && !isZero;
    }

    /** Returns the position that a version has in a stream without gaps. */
    long positionOf(long version) {
        return isOne() || (version == 1 && !isZero) ? version - 1 : version;
    }
}
