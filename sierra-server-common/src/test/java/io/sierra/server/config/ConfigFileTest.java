package io.sierra.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that configuration files are either read as intended or rejected. */
final class ConfigFileTest {
    private static final Map<String, String> FILES =
            Map.of(
                    "a.toml", "dir = \"données\"\n\n[partition]\ncount = 8\n",
                    "a.yaml", "dir: données\n\npartition:\n  count: 8\n",
                    "a.json", "{\"dir\": \"données\",\n\n \"partition\": {\"count\": 8}}\n");

    @TempDir Path root;
    private TestHost host;

    @BeforeEach
    void newHost() throws IOException {
        host = new TestHost(root);
    }

    private static String textOf(String name) {
        return Objects.requireNonNull(FILES.get(name));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.toml", "a.yaml", "a.json"})
    void read_ignoresByteOrderMarkAndLineEndings(String name) throws Exception {
        String text = textOf(name);
        List<String> variants =
                List.of(
                        text,
                        "\uFEFF" + text,
                        text.replace("\n", "\r\n"),
                        "\n\n" + text + "\n \n",
                        text.stripTrailing(),
                        "\uFEFF" + text.replace("\n", "\r\n").stripTrailing());
        for (String file : List.of(name, name.toUpperCase(Locale.ROOT))) {
            host.configFile = Path.of(file);
            for (String variant : variants) {
                host.write(file, variant);

                Settings settings = host.settings();
                assertThat(settings.directory()).isEqualTo(host.working.resolve("données"));
                assertThat(settings.partition().count()).isEqualTo(8);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "a.toml | node.count<c>= 1 | 00A0 | NO-BREAK SPACE): replace it with a normal"
                        + " space",
                "a.toml | <c>node.count = 1 | 200B | ZERO WIDTH SPACE): remove it",
                "a.toml | node.count = 1<c> | 3000 | IDEOGRAPHIC SPACE)",
                "a.toml | dir = <c>data | 201C | LEFT DOUBLE QUOTATION MARK): replace it with a"
                        + " straight quote",
                "a.toml | slowlog.slower_than_us = <c>1 | 2013 | EN DASH): replace it with -",
                "a.toml | node.count <c> 1 | FF1D | FULLWIDTH EQUALS SIGN)",
                "a.json | {<c>} | 00A0 | NO-BREAK SPACE)",
                "a.yaml | node.count<c>: 1 | 00A0 | NO-BREAK SPACE)",
                "a.yaml | sync.policy: <c>os | 2018 | LEFT SINGLE QUOTATION MARK)"
            })
    void read_unusualCharacter_isNamedInError(String name, String line, String code, String hint)
            throws Exception {
        host.configFile = Path.of(name);
        host.write(
                name,
                "\n"
                        + line.replace("<c>", Character.toString(Integer.parseInt(code, 16)))
                        + "\n\n");

        assertThat(host.failure()).contains("contains the character U+" + code + " (" + hint);
    }

    @Test
    void read_unusualCharacterInStringOrComment_isNotNamedInError() throws Exception {
        host.write("sierra.toml", "dir = \"a\u00A0b\" x # \u2013\n");

        assertThat(host.failure()).contains("line 1").doesNotContain("U+");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.toml", "a.yaml", "a.json"})
    void read_nonUtf8File_isRejectedWithEncodingHint(String name) throws Exception {
        for (Charset utf16 : List.of(UTF_16LE, UTF_16BE)) {
            assertThat(failureOf(name, textOf(name), utf16))
                    .endsWith(name + " is not UTF-8 in line 1: save it as UTF-8");
            assertThat(failureOf(name, "\uFEFF" + textOf(name), utf16)).contains("is not UTF-8");
        }
        assertThat(failureOf(name, "\n" + textOf(name), ISO_8859_1))
                .endsWith(name + " is not UTF-8 in line 2: save it as UTF-8");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    a.yaml | 'dir:'            | dir = null
                    a.yaml | 'dir: ~'          | dir = null
                    a.json | '{"dir": null}'   | dir = null
                    a.yaml | 'sync: {policy: }'| sync.policy = null
                    a.yaml | 'dir: 0100'       | dir = 64
                    a.toml | 'dir = 1_000'     | dir = 1000
                    a.yaml | 'dir: yes'        | dir = true
                    a.yaml | 'dir: [a, b]'     | dir = a,b
                    a.toml | 'partition.count = [8]' | partition.count = 8
                    """)
    void read_valueOfWrongType_isRejected(String name, String text, String problem)
            throws Exception {
        assertThat(failureOf(name, text)).contains(problem + " (", "): must be ");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    a.yaml | 'dir: a\n---\ndir: b'                          | line 3, column 1: unexpected content
                    a.json | '{"dir": "a"}\n{"dir": "b"}'                   | line 2, column 1: unexpected content
                    a.json | '{"dir": "a"} dir'                             | line 1, column
                    a.yaml | 'node.index: 0\nnode: {index: 0}'              | line 2, column 15: node.index is set twice
                    a.json | '{"node.index": 0, "node": {"index": 0}}'      | node.index is set twice
                    a.toml | '"node.index" = 0\n[node]\nindex = 0'           | node.index is set twice
                    a.yaml | 'a: &x b\ndir: *x'                             | aliases such as *x
                    a.yaml | 'nodes: [a]'                                   | nodes[0] must contain keys and values
                    a.yaml | 'sync:\n\tpolicy: os'                           | line 2, column 1: found character
                    a.yaml | 'dir'                                          | the file must contain keys and values
                    """)
    void read_ambiguousContent_isRejected(String name, String text, String problem)
            throws Exception {
        assertThat(failureOf(name, text.replace("\\n", "\n"))).contains(name).contains(problem);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"\n", "---\n", "# dir: a\n", "sync:\n#  policy: os\nnodes:\n", "---\n...\n"})
    void read_onlyCommentsAndEmptySections_yieldsDefaults(String text) throws Exception {
        Settings defaults = host.settings();

        host.configFile = Path.of("a.yaml");
        host.write("a.yaml", text);
        assertThat(host.settings()).isEqualTo(defaults);
    }

    @Test
    void read_emptyFile_isRejected_untilItHasAComment() throws Exception {
        Settings defaults = host.settings();
        host.write("sierra.toml", "");

        assertThat(host.failure()).contains(host.working.resolve("sierra.toml") + " is empty");

        host.write("sierra.toml", "# defaults\n");
        assertThat(host.settings()).isEqualTo(defaults);
    }

    @Test
    void read_alternativeNumberAndBooleanSpellings_areAccepted() throws Exception {
        host.configFile = Path.of("a.yaml");
        host.write(
                "a.yaml",
                """
                dir: AUTO
                segment.size_bytes: 4.194304e+06
                partition.count: 8.0
                append: {strict_versioning: yes}
                threads.read: 1_0
                """);

        Settings settings = host.settings();
        assertThat(settings.directory()).isEqualTo(host.home.resolve(".local/share/sierradb/db"));
        assertThat(settings.segment().sizeBytes()).isEqualTo(4 << 20);
        assertThat(settings.partition().count()).isEqualTo(8);
        assertThat(settings.append().strictVersioning()).isTrue();
        assertThat(settings.threads().read()).isEqualTo(10);
    }

    @Test
    void read_emptyYamlDocuments_areSkipped() throws Exception {
        host.configFile = Path.of("a.yaml");
        host.write("a.yaml", "---\n# A licence.\n---\npartition.count: 8\n---\n");

        assertThat(host.settings().partition().count()).isEqualTo(8);
    }

    private String failureOf(String name, String text) throws IOException {
        return failureOf(name, text, StandardCharsets.UTF_8);
    }

    private String failureOf(String name, String text, Charset charset) throws IOException {
        host.configFile = Path.of(name);
        Files.write(host.working.resolve(name), text.getBytes(charset));
        return host.failure();
    }
}
