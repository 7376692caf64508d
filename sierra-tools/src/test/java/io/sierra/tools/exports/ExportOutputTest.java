package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ExportOutputTest {
    @TempDir private Path directory;
    private Path file;

    @BeforeEach
    void createFile() throws IOException {
        file = Files.writeString(directory.resolve("events"), "old events");
    }

    private static void export(Path path) throws IOException {
        try (ExportOutput output = ExportOutput.open(path)) {
            output.stream().write("new".getBytes(UTF_8));
            output.commit();
        }
    }

    @ParameterizedTest
    @CsvSource({"rw-------, rw-------", "rw-rw-rw-, rw-rw----"})
    void existingFile_keepsItsMode_exceptForOthers(String mode, String expected)
            throws IOException {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));

        export(file);

        assertThat(file).hasContent("new");
        assertThat(Files.getPosixFilePermissions(file))
                .isEqualTo(PosixFilePermissions.fromString(expected));
    }

    @Test
    void newFile_excludesOthers_andItsDirectoryKeepsItsMode() throws IOException {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));

        export(directory.resolve("new"));

        assertThat(Files.getPosixFilePermissions(directory.resolve("new")))
                .doesNotContain(OTHERS_READ);
        assertThat(Files.getPosixFilePermissions(directory)).contains(OTHERS_READ);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void symbolicLink_staysALink(boolean isDangling) throws IOException {
        Path link = Files.createSymbolicLink(directory.resolve("link"), Path.of("events"));
        if (isDangling) {
            Files.delete(file);
        }

        export(link);

        assertThat(link).isSymbolicLink();
        assertThat(file).hasContent("new");
        assertThat(Files.getPosixFilePermissions(file)).doesNotContain(OTHERS_READ);
        assertThat(directory).isDirectoryNotContaining("glob:**.part");
    }

    @Test
    void hardLink_changesBothNames() throws IOException {
        export(Files.createLink(directory.resolve("link"), file));

        assertThat(file).hasContent("new");
        assertThat(Files.getPosixFilePermissions(file)).doesNotContain(OTHERS_READ);
    }

    @Test
    void incompleteExport_isPrivate_andLeavesTheOldFile() throws IOException {
        Path partial = directory.resolve("events.part");
        try (ExportOutput output =
                ExportOutput.open(Files.createSymbolicLink(directory.resolve("link"), file))) {
            output.stream().write('x');
            assertThat(Files.getPosixFilePermissions(partial))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }

        assertThat(file).hasContent("old events");
        assertThat(partial).doesNotExist();
    }

    @Test
    void namedPipe_passesTheEventsToItsReader() throws Exception {
        Path pipe = directory.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
        Process reader = new ProcessBuilder("cat", pipe.toString()).start();
        try {
            export(pipe);

            assertThat(Files.isRegularFile(pipe)).isFalse();
            assertThat(reader.getInputStream()).hasContent("new");
        } finally {
            reader.destroy();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"-", "/dev/stdout"})
    void namesOfStandardOutput_areRecognized(String name) throws IOException {
        try (ExportOutput output = ExportOutput.open(Path.of(name))) {
            assertThat(output.isStandardOutput()).isTrue();
        }
    }
}
