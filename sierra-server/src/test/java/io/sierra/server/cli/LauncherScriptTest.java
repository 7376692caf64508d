package io.sierra.server.cli;

import static io.sierra.server.testing.ProgramAssumptions.assumeInstalled;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code bin/sierradb} in a copy of the project, with stubs for Java and Maven. */
@IntegrationTest
final class LauncherScriptTest {
    private static final Path BIN = Path.of("../bin").toAbsolutePath().normalize();

    private static final List<String> FILES =
            List.of(
                    "sierradb",
                    "build.sh",
                    "find-jdk.sh",
                    "class-archive.sh",
                    "jvm.sh",
                    "memory.sh",
                    "jvm.options");

    @TempDir Path root;
    private Path project = Path.of("");
    private Path java = Path.of("");
    private Path jar = Path.of("");

    @BeforeEach
    void copyProject() throws IOException {
        assumeTrue(Files.isExecutable(Path.of("/bin/sh")), "needs a POSIX shell");
        project = Files.createDirectories(root.resolve("my project"));
        Path bin = Files.createDirectory(project.resolve("bin"));
        for (String name : FILES) {
            Files.copy(BIN.resolve(name), bin.resolve(name));
        }
        executable(bin.resolve("sierradb"), Files.readString(BIN.resolve("sierradb")));
        jar = project.resolve("sierra-server/target/sierra-server.jar");
        executable(
                project.resolve("mvnw"),
                """
                #!/bin/sh
                echo "[INFO] Downloaded from central: something"
                echo "[INFO] Building SierraDB server 1.0            [5/5]"
                echo "[INFO] --- compiler:3.15.0:compile (default-compile) @ sierra-server ---"
                echo "maven $*"
                : >sierra-server/target/unchecked/sierra-server.jar
                """);
        source("sierra-server/src/main/java/Main.java");
        java = jdk("jdk", "26.0.1");
    }

    @Test
    void jarExists_startsJavaWithFlagsAndArguments() throws Exception {
        build();

        Run run = run(project.resolve("bin/sierradb"), "--dir", "a b");

        assertThat(run.exitCode).as(run.err).isEqualTo(7);
        assertThat(run.err).isEmpty();
        assertThat(run.out.replaceFirst("/lib/linux/\\w+", "/lib/linux/ARCH"))
                .isEqualTo(
                        "@%s -Djava.library.path=%s/lib:%<s/lib/linux/ARCH%s -Xmx1g -Da=b -cp %s io.sierra.server.cli.Main --dir a b\n"
                                .formatted(
                                        project.resolve("bin/jvm.options").toRealPath(),
                                        jar.resolveSibling(".").toRealPath(),
                                        OS.LINUX.isCurrentOs()
                                                ? " -XX:+UseTransparentHugePages"
                                                : "",
                                        jar.toRealPath()));
    }

    @Test
    void exportedCdpath_isIgnored() throws Exception {
        build();
        ProcessBuilder builder = launcher().command("/bin/sh", "my project/bin/sierradb");
        builder.environment().put("CDPATH", ".:/usr");

        assertThat(start(builder).out).contains("io.sierra.server.cli.Main");
    }

    @Test
    void heapAndCdsFlags_precedeUserFlags() throws Exception {
        build();
        Files.writeString(archive(), "classes");
        ProcessBuilder builder = launcher();
        builder.environment().put("SIERRA_HEAP", "2g");
        builder.environment().put("SIERRA_JAVA_OPTS", "-Da=b");

        assertThat(start(builder).out)
                .contains(
                        "-XX:SharedArchiveFile=%s -Xmx2g -Da=b -cp "
                                .formatted(archive().toRealPath()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"Serial", "Parallel", "Z", "Shenandoah", "Epsilon"})
    void userSelectsOtherCollector_disablesG1(String collector) throws Exception {
        build();
        for (String variable : List.of("SIERRA_JAVA_OPTS", "JAVA_TOOL_OPTIONS")) {
            ProcessBuilder builder = launcher();
            builder.environment().put(variable, "-Da=b -XX:+Use" + collector + "GC");

            assertThat(start(builder).out).as(variable).contains(" -XX:-UseG1GC ");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"-XX:+UseZGC", "-XX:+UseG1GC", "-Xmx64m"})
    void toolWithTheUsersCollectorOrHeap_doesNotGetTheSerialCollector(String flag)
            throws Exception {
        build();
        ProcessBuilder builder = launcher();
        builder.command().add("export");
        builder.environment().put("SIERRA_JAVA_OPTS", flag);

        assertThat(start(builder).out).doesNotContain("Serial", "-Xmn");
    }

    @Test
    void userSelectsG1_keepsG1Enabled() throws Exception {
        build();
        ProcessBuilder builder = launcher();
        builder.environment().put("SIERRA_JAVA_OPTS", "-XX:+UseG1GC -XX:+UseGCOverheadLimit");

        assertThat(start(builder).out).doesNotContain("-XX:-Use");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-XX:-UseTransparentHugePages", "-XX:+UseLargePages"})
    void userSelectsPageSize_getsNoTransparentHugePages(String flag) throws Exception {
        build();
        ProcessBuilder builder = launcher();
        builder.environment().put("JAVA_TOOL_OPTIONS", flag);

        assertThat(start(builder).out).contains("Main").doesNotContain("+UseTransparentHugePages");
    }

    /** Covers the locales of cron and systemd, and an uninstalled locale forwarded by ssh. */
    @Test
    void nonUtf8Locale_isReplacedByUtf8Locale() throws Exception {
        assumeInstalled("locale", "that names are UTF-8 in any locale");
        build();
        executable(java.resolve("bin/java"), "#!/bin/sh\nlocale charmap\n");
        for (String language : List.of("", "C", "xx_XX.UTF-8", "C.UTF-8")) {
            ProcessBuilder builder = launcher();
            builder.environment().keySet().removeIf(name -> name.startsWith("LC_"));
            builder.environment().put("LANG", language);

            assertThat(start(builder).out).as("LANG=" + language).isEqualTo("UTF-8\n");
        }
    }

    @Test
    void systemErrors_areNotTranslated() throws Exception {
        build();
        executable(java.resolve("bin/java"), "#!/bin/sh\necho \"$LANGUAGE\"\n");
        ProcessBuilder builder = launcher();
        builder.environment().put("LANGUAGE", "de");

        assertThat(start(builder).out).isEqualTo("C\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"})
    void consoleLogFlags_areRepeatedAfterTheDefaults(String variable) throws Exception {
        build();
        String flags = "-Xlog:gc* -verbose:gc -Xlog:safepoint:stdout -Xlog:os::time";
        ProcessBuilder builder = launcher();
        builder.environment().put(variable, flags + " -Xlog:gc:file=gc.log::filecount=2");

        assertThat(start(builder).out)
                .containsSubsequence(
                        "jvm.options",
                        "-Xlog:gc*:stderr -Xlog:gc:stderr",
                        "-Xlog:safepoint:stderr -Xlog:os:stderr:time")
                .doesNotContain("gc.log");
    }

    @Test
    void cUtf8LocaleMissing_usesAnotherUtf8Locale() throws Exception {
        build();
        executable(java.resolve("bin/java"), "#!/bin/sh\necho \"$LC_ALL\"\n");
        executable(
                Files.createDirectory(root.resolve("path")).resolve("locale"),
                """
                #!/bin/sh
                case $1,${LC_ALL:-} in
                  -a,*) printf '%s\\n' C POSIX ja_JP ja_JP.utf8 ;;
                  charmap,ja_JP.utf8) echo UTF-8 ;;
                  *) echo ANSI_X3.4-1968 ;;
                esac
                """);
        ProcessBuilder builder = launcher();
        builder.environment().put("LC_ALL", "C");
        builder.environment()
                .merge("PATH", root.resolve("path") + ":", (path, first) -> first + path);

        assertThat(start(builder).out).isEqualTo("ja_JP.utf8\n");
    }

    private ProcessBuilder launcher() {
        ProcessBuilder builder = new ProcessBuilder(project.resolve("bin/sierradb").toString());
        builder.environment().put("JAVA_HOME", java.toString());
        return builder;
    }

    @Test
    void missingCdsArchive_isCreatedAndThenUsed() throws Exception {
        build();
        Files.delete(archive());
        executable(
                java.resolve("bin/java"),
                """
                #!/bin/sh
                echo "$@"
                for flag; do
                  case $flag in -XX:ArchiveClassesAtExit=*) echo classes >"${flag#*=}" ;; esac
                done
                """);

        Run first = run(project.resolve("bin/sierradb"));
        assertThat(first.err).isEmpty();
        assertThat(first.out).doesNotContain("SharedArchiveFile");

        awaitArchive();
        assertThat(run(project.resolve("bin/sierradb")).out)
                .contains("-XX:SharedArchiveFile=" + archive().toRealPath());
    }

    @Test
    void failedCdsArchiveCreation_isNotRetried() throws Exception {
        build();
        Files.delete(archive());

        run(project.resolve("bin/sierradb"));
        awaitArchive();

        assertThat(archive()).isEmptyFile();
        assertThat(run(project.resolve("bin/sierradb")).out).doesNotContain("SharedArchiveFile");
    }

    @ParameterizedTest
    @ValueSource(strings = {"sierra-server.jar", "lib/sierra-consumers.jar"})
    void cdsArchiveOlderThanAJar_isDiscarded(String name) throws Exception {
        build();
        Files.writeString(archive(), "classes");
        Files.createDirectories(jar.resolveSibling("lib"));
        Path changed = Files.writeString(jar.resolveSibling(name), "");
        Files.setLastModifiedTime(changed, FileTime.from(Instant.now().plusSeconds(60)));

        String command = run(project.resolve("bin/sierradb"), "--version").out;

        assertThat(command).contains("cli.Main").doesNotContain("SharedArchiveFile");
        assertThat(archive()).isEmptyFile();
    }

    @Test
    void versionFlag_waitsForCdsArchive() throws Exception {
        build();
        Files.delete(archive());
        executable(
                java.resolve("bin/java"),
                """
                #!/bin/sh
                for flag; do
                  case $flag in -XX:ArchiveClassesAtExit=*) sleep 1; echo classes >"${flag#*=}" ;; esac
                done
                """);

        run(project.resolve("bin/sierradb"), "--version");

        assertThat(archive()).hasContent("classes");
    }

    @Test
    void bundledJavaForOtherPlatform_failsWithOneLineError() throws Exception {
        build();
        Files.writeString(jdk("my project/java", "25").resolve("release"), "OS_ARCH=\"vax\"\n");

        assertThat(run(project.resolve("bin/sierradb")))
                .isEqualTo(
                        new Run(
                                1,
                                "",
                                "sierradb: the bundled Java requires Linux with glibc on vax; on"
                                        + " this system, use the archive without Java\n"));
    }

    /** Waits for the CDS archive, which the first launch creates in the background. */
    private void awaitArchive() throws InterruptedException {
        for (int i = 0; i < 1_000 && !Files.exists(archive()); i++) {
            Thread.sleep(10);
        }
        assertThat(archive()).exists();
    }

    @Test
    void calledThroughSymlinks_findsItsFiles() throws Exception {
        build();
        Path link =
                Files.createSymbolicLink(root.resolve("one"), Path.of("my project/bin/sierradb"));
        Path linkToLink = Files.createSymbolicLink(root.resolve("two"), link);

        assertThat(run(linkToLink).out).contains("-cp " + jar.toRealPath());
    }

    @Test
    void calledThroughASymlinkToItsDirectory_findsItsFiles() throws Exception {
        build();
        Path bin = Files.createSymbolicLink(root.resolve("bin"), project.resolve("bin"));

        assertThat(run(bin.resolve("sierradb")).out).contains("-cp " + jar.toRealPath());
    }

    @Test
    void jarIsMissing_buildsFirst() throws Exception {
        Run run = run(project.resolve("bin/sierradb"));

        assertThat(run.exitCode).isEqualTo(7);
        assertThat(run.err)
                .startsWith(
                        """
                        sierradb: building, which takes a minute or more; missing libraries are downloaded
                          [5/5] SierraDB server 1.0
                        maven -Dquick -pl sierra-server -am package
                        """);
        assertThat(run.out).contains("io.sierra.server.cli.Main");
    }

    @Test
    void installedJar_isPreferredOverBuildOutput() throws Exception {
        build();
        Path installed = project.resolve("sierra-server.jar");
        Files.writeString(installed, "");
        Files.writeString(project.resolve("sierra-server.jsa"), "classes");

        Run run = run(project.resolve("bin/sierradb"));

        assertThat(run.err).isEmpty();
        assertThat(run.out)
                .contains("-cp " + installed.toRealPath())
                .contains("=" + project.resolve("sierra-server.jsa").toRealPath());
    }

    @Test
    void sourceIsNewer_buildsOnce() throws Exception {
        build();
        Path source = source("sierra-storage/src/main/java/New.java");
        Files.setLastModifiedTime(source, FileTime.from(Instant.now().plusSeconds(-1)));
        Files.setLastModifiedTime(jar, FileTime.from(Instant.now().plusSeconds(-9)));

        assertThat(run(project.resolve("bin/sierradb")).err).contains("building");
        assertThat(run(project.resolve("bin/sierradb")).err).isEmpty();
    }

    @Test
    void sourceIsDeleted_buildsOnce() throws Exception {
        Path source = source("sierra-storage/src/main/java/Old.java");
        build();
        Files.setLastModifiedTime(jar, FileTime.from(Instant.now().plusSeconds(-9)));
        assertThat(run(project.resolve("bin/sierradb")).err).isEmpty();

        Files.delete(source);

        assertThat(run(project.resolve("bin/sierradb")).err).contains("building");
        assertThat(run(project.resolve("bin/sierradb")).err).isEmpty();
    }

    @Test
    void concurrentLaunches_buildOnlyOnce() throws Exception {
        assumeInstalled("flock", "starts that wait for each other");
        Callable<Run> start = () -> run(project.resolve("bin/sierradb"));
        List<Run> runs = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Run> run : threads.invokeAll(Collections.nCopies(3, start))) {
                runs.add(run.get());
            }
        }

        assertThat(runs).allMatch(run -> run.exitCode == 7);
        assertThat(runs).filteredOn(run -> run.err.contains("building")).hasSize(1);
    }

    @Test
    void interruptedBuild_isRepeated() throws Exception {
        Path target = Files.createDirectories(project.resolve("sierra-server/target/unchecked"));
        Files.createFile(target.resolve(".building"));

        assertThat(run(project.resolve("bin/sierradb")).exitCode).isEqualTo(7);
    }

    @Test
    void buildFails_doesNotStart() throws Exception {
        executable(project.resolve("mvnw"), "#!/bin/sh\necho broken\nexit 1\n");

        Run run = run(project.resolve("bin/sierradb"));

        assertThat(run.exitCode).isEqualTo(1);
        assertThat(run.out).isEmpty();
        assertThat(run.err).contains("broken");
    }

    @Test
    void outdatedJava_isSkipped() throws Exception {
        build();
        Path old = jdk("old", "17.0.15");
        ProcessBuilder builder = new ProcessBuilder(project.resolve("bin/sierradb").toString());
        builder.environment().put("JAVA_HOME", old.toString());
        builder.environment().put("SDKMAN_DIR", sdkman(java).toString());
        builder.environment().put("PATH", "/bin:/usr/bin");

        // Another installed JDK may be chosen, but never the old one, which exits with 9.
        assertThat(start(builder).exitCode).isNotEqualTo(9);
    }

    private Path sdkman(Path jdk) throws IOException {
        Path candidates = Files.createDirectories(root.resolve("sdkman/candidates/java"));
        Files.createSymbolicLink(candidates.resolve("current"), jdk);
        return root.resolve("sdkman");
    }

    private Path jdk(String name, String version) throws IOException {
        Path home = Files.createDirectories(root.resolve(name));
        Files.createDirectory(home.resolve("bin"));
        Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
        int exitCode = name.equals("old") ? 9 : 7;
        executable(home.resolve("bin/java"), "#!/bin/sh\necho \"$@\"\nexit " + exitCode + "\n");
        return home;
    }

    private Path source(String name) throws IOException {
        Path file = project.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, "");
        for (Path path = file; !path.equals(project); path = requireNonNull(path.getParent())) {
            Files.setLastModifiedTime(path, FileTime.from(Instant.now().plusSeconds(-100)));
        }
        return file;
    }

    /** Fakes a build. The empty CDS archive tells the script not to try creating one. */
    private void build() throws IOException {
        Files.createDirectories(jar.getParent());
        Files.writeString(jar, "");
        Files.writeString(archive(), "");
    }

    private Path archive() {
        return jar.resolveSibling("sierra-server.jsa");
    }

    private static void executable(Path file, String text) throws IOException {
        Files.writeString(file, text);
        assertThat(file.toFile().setExecutable(true)).isTrue();
    }

    private record Run(int exitCode, String out, String err) {}

    private Run run(Path script, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(script.toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("JAVA_HOME", java.toString());
        builder.environment().put("SIERRA_JAVA_OPTS", "-Xmx1g -Da=b");
        return start(builder);
    }

    private Run start(ProcessBuilder builder) throws Exception {
        Path err = Files.createTempFile(root, "stderr", "");
        Process process = builder.directory(root.toFile()).redirectError(err.toFile()).start();
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Run(process.waitFor(), out, Files.readString(err));
    }
}
