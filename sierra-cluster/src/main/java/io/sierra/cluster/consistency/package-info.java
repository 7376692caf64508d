/**
 * Provides the read guarantees that span nodes. {@link ReadIndexClient} performs the {@link
 * ReadBarriers} that make reads current; start there. {@link CommitVisibilityWaiter} provides
 * read-your-writes after a forwarded append, and {@link CutCoordinator} finds a consistent point
 * across all partitions for backups.
 */
@NullMarked
package io.sierra.cluster.consistency;

import org.jspecify.annotations.NullMarked;
