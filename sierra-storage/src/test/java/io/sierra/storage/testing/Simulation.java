package io.sierra.storage.testing;

/** A deterministic simulation, in which each seed produces its own reproducible run. */
@FunctionalInterface
public interface Simulation {
    /** Runs the simulation for a seed, and throws if an invariant is violated. */
    void run(long seed, SimulationTrace trace) throws Exception;
}
