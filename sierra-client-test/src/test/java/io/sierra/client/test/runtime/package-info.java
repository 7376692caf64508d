/**
 * Runs the unchanged client or server on a simulated clock, with a seeded thread schedule and a
 * simulated network. Start with {@link Scheduler} and {@link RewritingClassLoader}.
 */
@NullMarked
package io.sierra.client.test.runtime;

import org.jspecify.annotations.NullMarked;
