/**
 * End-to-end tests with a real store, a real server process or real client libraries. They also run
 * the examples in the documentation. Start with {@code ServerProcessTest}.
 */
@NullMarked
package io.sierra.server.e2e;

import org.jspecify.annotations.NullMarked;
