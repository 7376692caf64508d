package io.sierra.crash;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A series of faults in a server, and the conditions that must hold afterwards.
 *
 * @param description one line
 * @param needs requirements; without them the scenario is skipped
 */
record Scenario(String name, String description, List<Need> needs, Body body) {

    /** A requirement that not every machine meets. */
    enum Need {
        LINUX("Linux") {
            @Override
            boolean isMet() {
                return System.getProperty("os.name").equals("Linux");
            }
        },
        ROOT_AND_MOUNT("root and mount") {
            @Override
            boolean isMet() {
                return Shell.isRoot() && Shell.has("mount") && Mounts.canMount();
            }
        },
        LOOP_DEVICE("a loop device and mkfs.ext4") {
            @Override
            boolean isMet() {
                return ROOT_AND_MOUNT.isMet() && Shell.has("mkfs.ext4") && Mounts.canLoop();
            }
        },
        NETWORK_NAMESPACES("root and ip netns") {
            @Override
            boolean isMet() {
                return Shell.isRoot() && Shell.has("ip") && ClusterNetwork.isPossible();
            }
        },
        POSTGRESQL("PostgreSQL") {
            @Override
            boolean isMet() {
                return Files.isDirectory(Path.of("/usr/lib/postgresql"));
            }
        },
        GCC("gcc") {
            @Override
            boolean isMet() {
                return Shell.has("gcc");
            }
        };

        private final String words;

        Need(String words) {
            this.words = words;
        }

        abstract boolean isMet();
    }

    /** The scenario's steps, which throw a {@link Violation} if a condition does not hold. */
    interface Body {
        void run(Run run) throws IOException, InterruptedException;
    }

    static Scenario of(String name, String description, Body body, Need... needs) {
        return new Scenario(name, description, List.of(needs), body);
    }

    /** Requirements that this machine does not meet; empty if the scenario can run. */
    List<String> missing() {
        List<String> missing = new ArrayList<>();
        for (Need need : needs) {
            if (!need.isMet()) {
                missing.add(need.words);
            }
        }
        return missing;
    }
}
