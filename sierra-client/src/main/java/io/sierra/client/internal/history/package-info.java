/**
 * Detects divergence: the store no longer has events that a consumer has already processed, usually
 * after a restore from a backup. Each checkpoint carries the hash of an event, which is compared
 * with the store. Start with {@link AnchoredCheckpoint}, then {@link CheckpointDivergenceCheck}.
 */
@NullMarked
package io.sierra.client.internal.history;

import org.jspecify.annotations.NullMarked;
