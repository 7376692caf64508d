/**
 * Opens, recovers and closes a store, and runs the background work that its buckets share. The
 * server, the tools and the embedded store all build on {@link StoreEngine}.
 */
@NullMarked
package io.sierra.storage.engine;

import org.jspecify.annotations.NullMarked;
