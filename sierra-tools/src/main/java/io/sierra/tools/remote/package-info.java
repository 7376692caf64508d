/**
 * The client with which the command-line tools talk to a running server, for import, export, backup
 * and cluster administration. Start with {@link ReconnectingClient}, which retries commands after
 * temporary errors. {@link ScanMerger} reads many partitions and merges their events by time.
 */
@NullMarked
package io.sierra.tools.remote;

import org.jspecify.annotations.NullMarked;
