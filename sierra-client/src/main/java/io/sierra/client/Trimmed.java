package io.sierra.client;

/**
 * Events that were taken out of a stream.
 *
 * @param events 0 if the stream has no such events
 * @param firstVersion of the first one; -1 if there is none
 * @param lastVersion of the last one; -1 if there is none
 */
public record Trimmed(String stream, long events, long firstVersion, long lastVersion) {}
