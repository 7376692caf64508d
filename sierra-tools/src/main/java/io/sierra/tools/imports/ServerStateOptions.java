package io.sierra.tools.imports;

import picocli.CommandLine.Option;

/** The options of {@code sierradb import} that accept a copy without policies or groups. */
final class ServerStateOptions {
    @Option(
            names = "--without-policies",
            description =
                    "Import although this store lacks the retention policies of the exported store,"
                            + " and print the commands that set them.")
    private boolean withoutPolicies;

    @Option(
            names = "--without-groups",
            description =
                    "Import although this store lacks the Redis Streams groups of the exported"
                            + " store, and print the commands that create them.")
    private boolean withoutGroups;

    boolean withoutPolicies() {
        return withoutPolicies;
    }

    boolean withoutGroups() {
        return withoutGroups;
    }
}
