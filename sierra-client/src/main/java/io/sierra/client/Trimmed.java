package io.sierra.client;

/**
 * The result of trimming a stream.
 *
 * @param events the number of removed events; 0 if there was nothing to remove
 * @param firstVersion the version of the first removed event, or -1
 * @param lastVersion the version of the last removed event, or -1
 */
public record Trimmed(String stream, long events, long firstVersion, long lastVersion) {}
