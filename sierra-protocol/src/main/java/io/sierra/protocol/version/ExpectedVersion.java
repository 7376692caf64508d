package io.sierra.protocol.version;

/** An append's precondition on the current version of a stream, for optimistic concurrency. */
public sealed interface ExpectedVersion {
    /** Accepts any state of the stream. */
    record Any() implements ExpectedVersion {
        @Override
        public String toString() {
            return "any";
        }
    }

    /** Requires the stream to have at least one event. */
    record Exists() implements ExpectedVersion {
        @Override
        public String toString() {
            return "exists";
        }
    }

    /** Requires the stream to have no events. */
    record Empty() implements ExpectedVersion {
        @Override
        public String toString() {
            return "empty";
        }
    }

    /** Requires the stream's last event to have this version, an unsigned 64-bit number. */
    record Exactly(long streamVersion) implements ExpectedVersion {
        @Override
        public String toString() {
            return Long.toUnsignedString(streamVersion);
        }
    }

    /** Returns a precondition that accepts any state of the stream. */
    static ExpectedVersion any() {
        return new Any();
    }

    /** Returns a precondition that the stream has at least one event. */
    static ExpectedVersion exists() {
        return new Exists();
    }

    /** Returns a precondition that the stream has no events. */
    static ExpectedVersion empty() {
        return new Empty();
    }

    /** Returns a precondition that the stream's last event has exactly this version. */
    static ExpectedVersion at(long streamVersion) {
        return new Exactly(streamVersion);
    }

    /** Returns true if a stream at version {@code current} satisfies this precondition. */
    default boolean isMetBy(CurrentVersion current) {
        if (this instanceof Exactly exactly) {
            return !current.isEmpty() && current.streamVersion() == exactly.streamVersion();
        }
        return this instanceof Any || current.isEmpty() == this instanceof Empty;
    }
}
