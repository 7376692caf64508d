/**
 * Fixtures for server tests. {@code RealServer} has a real store, {@code TestServer} has an
 * in-memory node, and {@code RespClient} talks to either.
 */
@NullMarked
package io.sierra.server.testing;

import org.jspecify.annotations.NullMarked;
