/**
 * Test support for applications that use the Java client. {@link Scenario} tests an aggregate's
 * business logic in given-when-then style. {@link TestStore} provides a real client that is
 * connected to an in-memory imitation of the server, which the other classes implement.
 */
@NullMarked
package io.sierra.client.test;

import org.jspecify.annotations.NullMarked;
