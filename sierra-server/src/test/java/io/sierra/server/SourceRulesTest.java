package io.sierra.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.server.testing.ModuleSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Enforces the architecture rules that {@link ArchitectureTest} cannot see in class files. */
final class SourceRulesTest {
    /** Reads the sources, because an import that only Javadoc uses is not in the class file. */
    @Test
    void noClusterSourceImportsLocalNode() throws IOException {
        for (Path file : ModuleSources.of("sierra-cluster")) {
            assertThat(Files.readString(file))
                    .as(file.toString())
                    .doesNotContain(LocalNode.class.getName());
        }
    }
}
