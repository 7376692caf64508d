/** Commands of Redis by which groups of workers share the entries of a stream. */
@NullMarked
package io.sierra.server.commands.workers;

import org.jspecify.annotations.NullMarked;
