/** Simulates the instances of a processor. Start with {@link ProcessorSimulation}. */
@NullMarked
package io.sierra.client.test.simulation;

import org.jspecify.annotations.NullMarked;
