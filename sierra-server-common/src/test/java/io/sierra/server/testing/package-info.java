/**
 * Test fixtures that need no server. The tests of {@code sierra-server} add the fixtures that start
 * one.
 */
@NullMarked
package io.sierra.server.testing;

import org.jspecify.annotations.NullMarked;
