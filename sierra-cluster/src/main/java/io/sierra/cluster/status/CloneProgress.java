package io.sierra.cluster.status;

/**
 * The progress of a node that copies another node's files.
 *
 * @param totalBytes 0 while no donor has been chosen
 * @param obstacle why the clone is waiting; empty while it runs
 */
public record CloneProgress(
        long remainingBytes, long totalBytes, double bytesPerSecond, String obstacle) {}
