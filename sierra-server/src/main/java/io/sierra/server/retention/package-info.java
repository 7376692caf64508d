/**
 * Retention policies, which limit the age or number of events in streams, and the background tasks
 * that enforce them and remove the server's own obsolete records. The tasks only append tombstones,
 * which are events that mark other events as expired; the storage module then removes the data.
 * Start with {@link RetentionManager}.
 */
@NullMarked
package io.sierra.server.retention;

import org.jspecify.annotations.NullMarked;
