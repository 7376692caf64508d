/**
 * Tries the plans of a restore, and applies later deletions to the result. Start with {@code
 * FallbackRestore}, then {@code RestoreAttempt}, {@code BaseCopy}, {@code SegmentPipeline} and
 * {@code LaterTombstoneScanner}. {@code Standby} prepares a restore in advance.
 */
@NullMarked
package io.sierra.storage.backup.internal.restore;

import org.jspecify.annotations.NullMarked;
