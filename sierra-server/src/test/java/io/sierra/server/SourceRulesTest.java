package io.sierra.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.server.testing.ModuleSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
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

    /** A package in two jars prevents the start of an application on the module path. */
    @Test
    void noPackageIsSplitBetweenModules() throws IOException {
        Map<Path, String> owners = new HashMap<>();
        for (String name :
                "protocol client storage backup cluster server-common consumers tools server"
                        .split(" ", -1)) {
            String module = "sierra-" + name;
            Path root = Path.of("..", module, "src/main/java");
            for (Path file : ModuleSources.of(module)) {
                Path directory = root.relativize(file.getParent());
                assertThat(owners.computeIfAbsent(directory, _ -> module))
                        .as(directory.toString())
                        .isEqualTo(module);
            }
        }
    }
}
