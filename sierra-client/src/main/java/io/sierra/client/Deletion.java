package io.sierra.client;

/**
 * An erasure or a trim of one stream, which a projection receives {@linkplain Processor#onDeletion
 * after the deleted events}.
 *
 * @param firstVersion the version of the first deleted event
 * @param lastVersion the version of the last deleted event; less than {@code firstVersion} if the
 *     store had none of the requested events, for example because they had expired
 */
public record Deletion(Kind kind, String stream, long firstVersion, long lastVersion) {
    /** How the events were deleted. */
    public enum Kind {
        /** The events have lost their payload and metadata. */
        ERASED,
        /** The events were removed from the stream. */
        TRIMMED
    }
}
