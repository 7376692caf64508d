/**
 * The storage engine, which keeps events in segment files. Start with {@link EventStore}: it opens
 * the buckets, and can be embedded in an application without the server.
 */
@NullMarked
package io.sierra.storage;

import org.jspecify.annotations.NullMarked;
