package io.sierra.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.ReadsManual;
import io.sierra.testing.SystemTest;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.ar.ArArchiveEntry;
import org.apache.commons.compress.archivers.ar.ArArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the effects that the Debian package would have on a system. */
@SystemTest
@ReadsManual
class DebianPackageTest {
    private static final Map<String, Entry> CONTROL = new TreeMap<>();
    private static final Map<String, Entry> DATA = new TreeMap<>();

    /** System commands that the maintainer scripts call, which the test replaces with fakes. */
    private static final List<String> PROGRAMS =
            List.of(
                    "chown",
                    "deb-systemd-helper",
                    "deb-systemd-invoke",
                    "dpkg-statoverride",
                    "getent",
                    "install",
                    "sierradb",
                    "systemctl");

    @TempDir Path system;

    private record Entry(int mode, String link, String text) {}

    @BeforeAll
    static void read() throws IOException {
        Path file = Path.of(UnpackedTarball.property("sierra.debian"));
        try (ArArchiveInputStream parts =
                new ArArchiveInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
            ArArchiveEntry part = parts.getNextEntry();
            while (part != null) {
                switch (part.getName()) {
                    case "control.tar.gz" -> CONTROL.putAll(entries(parts));
                    case "data.tar.gz" -> DATA.putAll(entries(parts));
                    default -> assertThat(part.getName()).isEqualTo("debian-binary");
                }
                part = parts.getNextEntry();
            }
        }
    }

    @Test
    void controlFiles_declareVersionAndConfigurationFiles() {
        assertThat(entry(CONTROL, "control").text())
                .contains(
                        "Package: sierradb\n",
                        "Version: " + UnpackedTarball.VERSION.replace('-', '~') + "\n")
                .containsPattern("Maintainer: The SierraDB project <\\S+@\\S+>\n");
        assertThat(entry(CONTROL, "conffiles").text().lines())
                .containsExactlyInAnyOrder("/etc/sierradb/sierra.toml", "/etc/default/sierradb");
        assertThat(List.of("postinst", "prerm", "postrm"))
                .allSatisfy(script -> assertThat(isExecutable(entry(CONTROL, script))).isTrue());
    }

    @Test
    void packageContents_includeSameProgramAsTarball() throws IOException {
        assertThat(entry(DATA, "usr/bin/sierradb").link())
                .isEqualTo("/usr/share/sierradb/bin/sierradb");
        assertThat(isExecutable(entry(DATA, "usr/share/sierradb/bin/sierradb"))).isTrue();
        try (InputStream archive = Files.newInputStream(UnpackedTarball.ARCHIVE)) {
            String root = "sierradb-" + UnpackedTarball.VERSION + "/";
            assertThat(entries(archive).keySet())
                    .filteredOn(name -> name.matches(".*(\\.jar|/bin/.+)"))
                    .hasSizeGreaterThan(20)
                    .allSatisfy(name ->
                            assertThat(DATA)
                                    .containsKey(name.replace(root, "./usr/share/sierradb/")));
        }
    }

    @Test
    void packageContents_includeDocumentationSubdirectories() {
        assertThat(DATA)
                .containsKeys(
                        "./usr/share/doc/sierradb/docs/operate/security.md",
                        "./usr/share/doc/sierradb/docs/reference/commands/eappend.md");
    }

    @Test
    void packageContents_includeNothingInDataDirectory() {
        assertThat(DATA.keySet()).noneMatch(name -> name.startsWith("./var"));
        assertThat(entry(DATA, "etc/sierradb/sierra.toml").text())
                .contains("dir = \"/var/lib/sierradb\"");
    }

    @Test
    void settings_areReadableOnlyByServiceAndAdministrators() throws Exception {
        assertThat(entry(DATA, "etc/sierradb/sierra.toml").mode() & 0777).isEqualTo(0640);
        Path settings = Files.createDirectories(system.resolve("etc/sierradb"));
        Path before = Files.writeString(settings.resolve("sierra.toml"), "");
        Path copy = Files.writeString(settings.resolve("sierra.toml.dpkg-old"), "");
        for (Path file : List.of(before, copy)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        }

        assertThat(run("postinst", "configure", "0.1.0"))
                .contains("chown root:sierradb " + before, "chown root:sierradb " + copy);

        assertThat(List.of(before, copy))
                .allSatisfy(file ->
                        assertThat(
                                        PosixFilePermissions.toString(
                                                Files.getPosixFilePermissions(file)))
                                .isEqualTo("rw-r-----"));
    }

    @Test
    void removal_deletesFilesGeneratedAtStartup() throws Exception {
        Path program = Files.createDirectories(system.resolve("usr/share/sierradb"));
        for (String name : List.of(".preparing", "sierra-server.jsa", "sierra-server.jsa.17")) {
            Files.createFile(program.resolve(name));
        }

        run("prerm", "remove");

        assertThat(program).isEmptyDirectory();
    }

    /** Runs scripts with the arguments of Debian Policy 6.5 and 6.6. */
    @ParameterizedTest
    @CsvSource({
        "prerm upgrade, postinst abort-upgrade",
        "prerm upgrade, postrm abort-upgrade",
        "prerm remove, postinst abort-remove",
        "prerm deconfigure, postinst abort-deconfigure"
    })
    void failedUpgradeOrRemoval_leavesTheServerRunning(String stop, String start) throws Exception {
        assertThat(run(stop.split(" ", -1))).contains("deb-systemd-invoke stop sierradb.service");
        assertThat(run(start.split(" ", -1))).contains("deb-systemd-invoke start sierradb.service");
    }

    @Test
    void upgrade_restartsTheContinuousBackup() throws Exception {
        assertThat(run("prerm", "upgrade"))
                .contains("deb-systemd-invoke stop sierradb-backup.service");
        assertThat(run("postinst", "configure"))
                .contains("deb-systemd-invoke start sierradb-backup.service");
    }

    @Test
    void upgrade_pausesTheStandby() throws Exception {
        assertThat(run("prerm", "upgrade"))
                .contains(
                        "deb-systemd-invoke stop sierradb-standby.timer sierradb-standby.service");
        assertThat(run("postinst", "configure"))
                .contains("deb-systemd-invoke start sierradb-standby.timer");
    }

    /** Runs a maintainer script against fake system commands, and returns the recorded calls. */
    private List<String> run(String... script) throws Exception {
        Files.createDirectories(system.resolve("run/systemd/system"));
        Path programs = Files.createDirectories(system.resolve("programs"));
        Path called = Files.writeString(system.resolve("called"), "");
        for (String name : PROGRAMS) {
            Path program = programs.resolve(name);
            String fails = name.equals("dpkg-statoverride") ? "exit 1\n" : "";
            Files.writeString(
                    program, "#!/bin/sh\necho " + name + " \"$@\" >>" + called + "\n" + fails);
            assertThat(program.toFile().setExecutable(true)).isTrue();
        }
        String text =
                entry(CONTROL, script[0])
                        .text()
                        .replaceAll("(?<= )/(etc|run|usr|var)/", system + "/$1/");
        Path file = Files.writeString(system.resolve(script[0]), text);
        List<String> command = new ArrayList<>(List.of("sh", file.toString()));
        command.addAll(List.of(script).subList(1, script.length));
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.environment()
                .merge("PATH", programs.toString(), (path, first) -> first + ":" + path);
        assertThat(builder.start().waitFor()).isZero();
        return Files.readAllLines(called);
    }

    private static Entry entry(Map<String, Entry> part, String name) {
        return Objects.requireNonNull(part.get("./" + name), name);
    }

    private static boolean isExecutable(Entry entry) {
        return (entry.mode() & 0111) == 0111;
    }

    private static Map<String, Entry> entries(InputStream compressed) throws IOException {
        Map<String, Entry> entries = new TreeMap<>();
        TarArchiveInputStream tar = new TarArchiveInputStream(new GZIPInputStream(compressed));
        TarArchiveEntry entry = tar.getNextEntry();
        while (entry != null) {
            entries.put(
                    entry.getName(),
                    new Entry(
                            entry.getMode(),
                            entry.getLinkName(),
                            new String(tar.readAllBytes(), UTF_8)));
            entry = tar.getNextEntry();
        }
        return entries;
    }
}
