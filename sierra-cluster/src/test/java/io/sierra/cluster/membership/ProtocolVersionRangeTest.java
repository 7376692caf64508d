package io.sierra.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProtocolVersionRangeTest {
    @Test
    void compatibilityTable_namesTheProtocolOfThisRelease() throws IOException {
        List<String> changelog = Files.readAllLines(Path.of("../CHANGELOG.md"));
        String newestHeading =
                changelog.stream().filter(line -> line.startsWith("## ")).findFirst().orElseThrow();
        String release = newestHeading.split(" ", -1)[1];

        assertThat(changelog)
                .filteredOn(line -> line.startsWith("| [" + release + "]"))
                .singleElement()
                .asString()
                .contains("| " + ProtocolVersionRange.OWN.newest() + " |");
    }
}
