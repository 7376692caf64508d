/** Deletes, empties and corrupts each file of a data directory, and follows the advice. */
@NullMarked
package io.sierra.server.cli.faults;

import org.jspecify.annotations.NullMarked;
