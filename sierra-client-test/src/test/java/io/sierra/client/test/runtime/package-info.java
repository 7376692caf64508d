/**
 * Runs the unchanged client or server on a simulated clock, with a seeded thread schedule and a
 * simulated network. Start with {@link io.sierra.client.test.runtime.Scheduler} and {@link
 * io.sierra.client.test.runtime.RewritingClassLoader}.
 */
@NullMarked
package io.sierra.client.test.runtime;

import org.jspecify.annotations.NullMarked;
