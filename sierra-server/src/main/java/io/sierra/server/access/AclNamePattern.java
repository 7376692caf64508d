package io.sierra.server.access;

import io.sierra.server.text.GlobPattern;

/** A glob pattern for stream or channel names, and the access that the pattern grants. */
record AclNamePattern(String text, GlobPattern names, boolean isForReading, boolean isForWriting) {
    private static final String ANY = "*";

    /** Grants read and write access to every name. */
    static final AclNamePattern ALL = of(ANY, /* isForReading= */ true, /* isForWriting= */ true);

    static AclNamePattern of(String text, boolean isForReading, boolean isForWriting) {
        return new AclNamePattern(text, GlobPattern.of(text), isForReading, isForWriting);
    }

    boolean isEverything() {
        return isAny() && isForReading && isForWriting;
    }

    boolean isAny() {
        return text.equals(ANY);
    }

    /** Compares all components except {@code names}, which is compiled from {@code text}. */
    @Override
    public boolean equals(Object other) {
        return other instanceof AclNamePattern that
                && text.equals(that.text)
                && isForReading == that.isForReading
                && isForWriting == that.isForWriting;
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    /** Formats this pattern as an ACL rule for streams: {@code ~order-*}, {@code %R~order-*}. */
    String streamRule() {
        if (isForReading && isForWriting) {
            return "~" + text;
        }
        return (isForReading ? "%R~" : "%W~") + text;
    }
}
