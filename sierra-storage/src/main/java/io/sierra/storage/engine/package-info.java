/**
 * Opens, recovers and closes a store, and runs the background work that its buckets share, such as
 * the {@link Archiver}. Start with {@link StoreEngine}, on which the server, the tools and the
 * embedded store all build.
 */
@NullMarked
package io.sierra.storage.engine;

import org.jspecify.annotations.NullMarked;
