package io.sierra.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ExampleConfigTest {
    private static final Path EXAMPLE = Path.of("../config/sierra.toml").toAbsolutePath();

    @Test
    void exampleFile_listsAllSettingsWithTheirDefaults() {
        ConfigFile example = ConfigFile.read(EXAMPLE);

        assertThat(example.values().keySet())
                .containsExactlyInAnyOrderElementsOf(ConfigOptions.ALL.keySet());
        for (ConfigOption<?> option : ConfigOptions.ALL.values()) {
            RawSettingValue value = Objects.requireNonNull(example.values().get(option.key()));
            assertThat(option.type().parse(value.text()))
                    .as(option.key())
                    .isEqualTo(option.defaultValue());
        }
    }

    @Test
    void exampleFile_explainsEachIgnoredSetting() throws Exception {
        String text = Files.readString(EXAMPLE);

        for (ConfigOption<?> option : ConfigOptions.ALL.values()) {
            String name = option.key().substring(option.key().indexOf('.') + 1);
            String group = option.key().split("\\.", -1)[0];
            String described =
                    "(?s).*\\n\\[%s]\\n.*?# Ignored: [^\\n]+\\.\\n(# Range: [^\\n]+\\n)?%s = .*"
                            .formatted(group, name);
            assertThat(text.matches(described)).as(option.key()).isEqualTo(!option.isUsed());
        }
    }

    @Test
    void exampleFile_loadsWithoutWarnings(@TempDir Path root) throws Exception {
        TestHost host = new TestHost(root);
        Settings defaults = host.settings();

        host.configFile = EXAMPLE;
        assertThat(host.settings()).isEqualTo(defaults);
        assertThat(host.load().warnings()).isEmpty();
    }

    @Test
    void releasedSettings_remain() throws Exception {
        assertThat(Files.readAllLines(Path.of("src/test/resources/released-settings.txt")))
                .filteredOn(line -> !line.startsWith("#"))
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .isNotEmpty()
                .isSubsetOf(ConfigOptions.ALL.keySet());
    }

    @Test
    void downgradeTable_listsEachSettingUnderTheReleaseThatAddedIt() throws Exception {
        List<String> released =
                Files.readAllLines(Path.of("src/test/resources/released-settings.txt"));
        List<String> page = Files.readAllLines(Path.of("../CHANGELOG.md"));
        List<String> rows = page.subList(page.indexOf("| Downgrade below | Remove |"), page.size());
        String current =
                Files.readAllLines(Path.of("../CHANGELOG.md")).stream()
                        .filter(line -> line.startsWith("## "))
                        .findFirst()
                        .orElseThrow()
                        .split(" ", -1)[1];

        for (String key : ConfigOptions.ALL.keySet()) {
            String release =
                    released.stream()
                            .filter(line -> line.endsWith(" " + key))
                            .map(line -> line.substring(0, line.lastIndexOf(' ')))
                            .findFirst()
                            .orElse(current);
            if (!release.equals("01e81964")) {
                assertThat(rows)
                        .withFailMessage(
                                "add %s to the row %s of the downgrade table in CHANGELOG.md",
                                key, release)
                        .anyMatch(row ->
                                row.startsWith("| " + release + " |")
                                        && row.contains("`" + key + "`"));
            }
        }
    }
}
