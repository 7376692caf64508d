/**
 * Shared support for SierraDB's own tests: server processes, a fault-injecting proxy, builds of
 * earlier releases, and JUnit extensions. Annotations such as {@link IntegrationTest} and {@link
 * SystemTest} assign a test to a tier, which decides when it runs; a test without one is a unit
 * test. See docs/internals/testing.md.
 */
@NullMarked
package io.sierra.testing;

import org.jspecify.annotations.NullMarked;
