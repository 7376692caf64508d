package io.sierra.server.docs;

import static io.sierra.server.docs.ReferencePageBuilder.code;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandSpecs;
import io.sierra.server.config.KnownSetting;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Generates the configuration reference from the options and the comments in the example file. */
@IntegrationTest
final class ConfigurationPageTest {
    private static final Pattern PAGE = Pattern.compile("docs/(\\w+/([\\w-]+)\\.md)");
    private static final String RANGE = "Range: ";

    /** A key or a table of the example file, with the comment above it. */
    private record Entry(String comment, String range, String value) {}

    @Test
    void committedPage_matchesGeneratedText() throws IOException {
        Map<String, Entry> example = readExample();
        ReferencePageBuilder page = new ReferencePageBuilder("Configuration reference");
        page.add(
                """
                This page lists every setting with its default, its environment variable and its flag.
                The setting `sync.policy` is the key `policy` in the table `[sync]` of `sierra.toml`:

                ```toml
                [sync]
                policy = "always"
                ```

                Flags override environment variables, and environment variables override the file.
                Write a size in bytes or with a unit, such as `"64KB"`, `"256MB"` or `"1GB"`. 1KB is 1024 bytes.
                In a variable or a flag, separate the items of a list with commas.
                See [Configure the server](../operate/configure.md) for file locations and examples.
                """);
        page.add("## Data directory");
        String table = "";
        List<List<String>> ignored = new ArrayList<>();
        for (KnownSetting setting : KnownSetting.all()) {
            Entry entry = Objects.requireNonNull(example.get(setting.key()), setting.key());
            assertThat(entry.comment()).as("comment of %s", setting.key()).isNotBlank();
            assertThat(setting.allowed()).as("range of %s", setting.key()).contains(entry.range());
            assertThat(entry.comment().startsWith("Ignored: "))
                    .as(setting.key())
                    .isEqualTo(!setting.isUsed());
            if (!setting.isUsed()) {
                ignored.add(List.of(code(setting.key()), code(entry.value()), entry.comment()));
                continue;
            }
            String group = setting.key().substring(0, Math.max(0, setting.key().indexOf('.')));
            if (!group.equals(table)) {
                table = group;
                page.add("## " + code("[" + group + "]"));
                page.add(Objects.requireNonNull(example.get(group), group).comment());
            }
            describe(page, setting, entry);
        }
        page.add("## Ignored settings");
        page.add(
                """
                The server accepts these settings so that it can read configuration files of the Rust SierraDB.
                The settings have no effect. A value other than the default causes a warning at startup.
                """);
        page.table(List.of("Setting", "Default", "Note"), ignored);
        page.assertCurrent(
                "configuration.md",
                "the server's options and the comments in [sierra.toml](../../config/sierra.toml)");
    }

    private static void describe(ReferencePageBuilder page, KnownSetting setting, Entry entry) {
        page.add("### " + code(setting.key()));
        page.add(entry.comment());
        String values =
                setting.allowed()
                        .replaceFirst(", in bytes or like .*\"1GB\"", "")
                        .replaceAll("\"(\\w+)\"|(\\S+:\\d+|/ip4\\S+)", "`$1$2`");
        page.add(
                "* Default: %s\n* Values: %s\n* Environment variable: %s\n%s"
                        .formatted(
                                code(entry.value()),
                                values,
                                code(setting.variable()),
                                CommandSpecs.flagOf(setting.key())
                                        .map(flag -> "* Flag: " + code(flag))
                                        .orElse("")));
    }

    private static Map<String, Entry> readExample() throws IOException {
        Map<String, Entry> entries = new HashMap<>();
        List<String> comment = new ArrayList<>();
        String range = "";
        String prefix = "";
        for (String line : Files.readAllLines(Path.of("..", "config", "sierra.toml"))) {
            if (line.startsWith("# " + RANGE)) {
                range = line.substring(line.indexOf(RANGE) + RANGE.length());
            } else if (line.startsWith("#")) {
                comment.add(line.replaceFirst("^# ?", ""));
            } else {
                if (line.startsWith("[")) {
                    String table = line.substring(1, line.indexOf(']'));
                    entries.put(table, new Entry(markdown(comment), range, ""));
                    prefix = table + ".";
                } else if (!line.isBlank()) {
                    String[] assignment = line.split(" = ", 2);
                    entries.put(
                            prefix + assignment[0],
                            new Entry(markdown(comment), range, assignment[1]));
                }
                comment.clear();
                range = "";
            }
        }
        return entries;
    }

    /** Comments are Markdown already, except that they name pages by their paths. */
    private static String markdown(List<String> comment) {
        String text = String.join("\n", comment).replaceAll("(?m)^- ", "* ");
        return PAGE.matcher(text)
                .replaceAll(page -> "[%s](../%s)".formatted(titleOf(page.group(2)), page.group(1)));
    }

    private static String titleOf(String name) {
        int capitals = name.equals("tls") ? name.length() : 1;
        return name.substring(0, capitals).toUpperCase(Locale.ROOT)
                + name.substring(capitals).replace('-', ' ');
    }
}
