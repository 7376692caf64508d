package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the links in the documentation, and references to it from the code. */
@IntegrationTest
class DocumentationLinksTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    /** Excluded because running the examples downloads libraries with their own Markdown files. */
    private static final Path EXAMPLES = ROOT.resolve("docs/examples");

    private static final List<String> SOURCES =
            List.of(
                    "bench",
                    "bin",
                    "config",
                    "deploy",
                    "dev",
                    "docker",
                    "sierra-backup/src",
                    "sierra-bench/src",
                    "sierra-cluster/src",
                    "sierra-dist/src",
                    "sierra-consumers/src",
                    "sierra-kafka-connect/src",
                    "sierra-protocol/src",
                    "sierra-server/src",
                    "sierra-server-common/src",
                    "sierra-spring-boot-starter/src",
                    "sierra-storage/src",
                    "sierra-system-tests/src",
                    "sierra-testcontainers/src",
                    "sierra-tools/src");
    private static final Pattern LINK = Pattern.compile("\\[([^\\]]*)]\\(([^)#]*)#?([^)]*)\\)");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");
    private static final Pattern CLASS_NAME = Pattern.compile("`(\\w+)`");

    /** References such as docs/internals/testing.md#tiers. */
    private static final Pattern REFERENCE =
            Pattern.compile("\\b(?<!src/)(docs/[\\w./-]*\\w)(?:#([\\w-]+))?");

    @Test
    void linksInDocsResolve() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path page : pages()) {
            for (MatchResult link : matches(LINK, prose(page))) {
                if (!link.group(2).contains(":") && !resolves(page, link)) {
                    broken.add(ROOT.relativize(page) + ": " + link.group());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    private static boolean resolves(Path page, MatchResult link) throws IOException {
        Path target = link.group(2).isEmpty() ? page : page.resolveSibling(link.group(2));
        if (!Files.exists(target)) {
            return false;
        }
        boolean isNamedRight =
                !target.toString().endsWith(".java")
                        || matches(CLASS_NAME, link.group(1)).stream()
                                .allMatch(name -> target.endsWith(name.group(1) + ".java"));
        return isNamedRight && (link.group(3).isEmpty() || hasAnchor(target, link.group(3)));
    }

    private static boolean hasAnchor(Path page, String anchor) throws IOException {
        return matches(HEADING, prose(page)).stream()
                .anyMatch(heading -> anchor(heading).equals(anchor));
    }

    /** Returns a page without its code blocks, whose contents may look like links or headings. */
    private static String prose(Path page) throws IOException {
        return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    }

    /** Returns the anchor that common Markdown renderers generate for a heading. */
    private static String anchor(MatchResult heading) {
        return heading.group(1)
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^\\p{L}\\p{N} _-]", "")
                .replace(' ', '-');
    }

    @Test
    void docReferencesInCodeResolve() throws IOException {
        List<String> broken = new ArrayList<>();
        int count = 0;
        for (Path source : sources()) {
            List<String> lines = Files.readAllLines(source);
            lines.removeIf(line -> !line.contains("docs/"));
            for (MatchResult reference : matches(REFERENCE, String.join("\n", lines))) {
                count++;
                if (!targetExists(reference)) {
                    broken.add(ROOT.relativize(source) + ": " + reference.group());
                }
            }
        }
        assertThat(count).isGreaterThan(5);
        assertThat(broken).isEmpty();
    }

    private static boolean targetExists(MatchResult reference) throws IOException {
        Path file = ROOT.resolve(reference.group(1));
        String anchor = reference.group(2);
        return Files.exists(file) && (anchor == null || hasAnchor(file, anchor));
    }

    private static List<Path> pages() throws IOException {
        try (Stream<Path> docs = Files.walk(ROOT.resolve("docs"))) {
            return Stream.concat(
                            Stream.of(
                                            "README.md",
                                            "CHANGELOG.md",
                                            "CONTRIBUTING.md",
                                            "docker/README.md",
                                            "deploy/kubernetes/README.md")
                                    .map(ROOT::resolve),
                            docs.filter(file -> file.toString().endsWith(".md"))
                                    .filter(file -> !file.startsWith(EXAMPLES)))
                    .toList();
        }
    }

    private static List<Path> sources() throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String directory : SOURCES) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(directory))) {
                files.filter(file -> file.toString().matches(".*\\.(java|sh|toml|yml|yaml)"))
                        .forEach(sources::add);
            }
        }
        return sources;
    }

    private static List<MatchResult> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().toList();
    }
}
