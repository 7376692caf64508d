package io.sierra.tools;

import picocli.CommandLine.IVersionProvider;

/** Provides the output of {@code sierradb --version}. */
public final class VersionProvider implements IVersionProvider {
    /** The version of the Rust SierraDB whose wire protocol this server implements. */
    static final String WIRE = "0.3.1";

    @Override
    public String[] getVersion() {
        String version = VersionProvider.class.getPackage().getImplementationVersion();
        return new String[] {
            "sierradb " + (version == null ? "(not packaged)" : version),
            "wire-compatible with SierraDB " + WIRE
        };
    }
}
