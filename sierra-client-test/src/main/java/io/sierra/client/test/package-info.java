/**
 * Test support for applications. {@link io.sierra.client.test.Scenario} tests a decider, and {@link
 * io.sierra.client.test.TestStore} provides a client with an in-memory store.
 */
@NullMarked
package io.sierra.client.test;

import org.jspecify.annotations.NullMarked;
