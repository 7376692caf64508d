/**
 * Tries the plans of a restore, and applies later deletions to the result. Start with {@code
 * FallbackRestore}, then {@code RestoreAttempt}, {@code SegmentPipeline} and {@code
 * LaterTombstoneScanner}.
 */
@NullMarked
package io.sierra.storage.backup.internal.restore;

import org.jspecify.annotations.NullMarked;
