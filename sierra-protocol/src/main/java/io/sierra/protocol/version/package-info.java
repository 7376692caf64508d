/** Optimistic concurrency: a stream's {@link ExpectedVersion} and its {@link CurrentVersion}. */
@NullMarked
package io.sierra.protocol.version;

import org.jspecify.annotations.NullMarked;
