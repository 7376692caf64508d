/**
 * Optimistic concurrency control for streams: an append states an {@link ExpectedVersion}, and
 * succeeds only if the stream's {@link CurrentVersion} meets it.
 */
@NullMarked
package io.sierra.protocol.version;

import org.jspecify.annotations.NullMarked;
