/**
 * The writer threads of a single-node or embedded store. Callers put appends in a thread's {@link
 * Mailbox}, and the thread writes them in batches with one sync per batch (group commit). Start
 * with {@link BucketAgent}, the loop of such a thread.
 */
@NullMarked
package io.sierra.storage.agent;

import org.jspecify.annotations.NullMarked;
