/**
 * Connects a tool to a server, retries, and scans partitions. Start with {@code
 * ReconnectingClient}, then {@code ScanMerger}.
 */
@NullMarked
package io.sierra.server.cli.transfer.internal.remote;

import org.jspecify.annotations.NullMarked;
