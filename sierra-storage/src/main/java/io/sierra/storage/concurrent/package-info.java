/** Thread confinement and single-writer counters. Start with {@link OwnedBy}. */
@NullMarked
package io.sierra.storage.concurrent;

import org.jspecify.annotations.NullMarked;
