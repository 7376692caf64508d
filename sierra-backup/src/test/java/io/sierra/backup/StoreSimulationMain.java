package io.sierra.backup;

import io.sierra.storage.testing.SimulationLauncher;
import java.util.ArrayList;
import java.util.List;

/** Command-line entry point for the simulations of one store; see {@link SimulationLauncher}. */
final class StoreSimulationMain {
    /** The option that selects the simulation in which events expire. */
    static final String EXPIRY = "--expiry";

    private StoreSimulationMain() {}

    public static void main(String[] args) throws Exception {
        List<String> rest = new ArrayList<>(List.of(args));
        if (rest.remove(EXPIRY)) {
            SimulationLauncher.run(
                    EXPIRY,
                    (seed, trace) -> StoreSimulation.of(seed, trace).withExpiry().run(),
                    rest.toArray(String[]::new));
        } else {
            SimulationLauncher.run(
                    "", (seed, trace) -> StoreSimulation.of(seed, trace).run(), args);
        }
    }
}
