package io.sierra.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.TimeUnit;

/** Runs the project's shell scripts in a temporary copy of the project. */
final class ScriptRunner {
    private static final Path PROJECT = Path.of("..").toAbsolutePath().normalize();

    private ScriptRunner() {}

    record Result(int exitCode, String out, String err) {}

    /** A started script whose output goes to files. */
    record Running(Process process, Path out, Path err) {
        Result await() throws IOException, InterruptedException {
            if (!process.waitFor(2, TimeUnit.MINUTES)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
                throw new AssertionError("the script did not finish: " + Files.readString(err));
            }
            return new Result(process.exitValue(), Files.readString(out), Files.readString(err));
        }
    }

    static Running start(ProcessBuilder builder, Path logs) throws IOException {
        Path out = Files.createTempFile(logs, "stdout", "");
        Path err = Files.createTempFile(logs, "stderr", "");
        builder.redirectOutput(out.toFile()).redirectError(err.toFile());
        return new Running(builder.start(), out, err);
    }

    /** Copies files of the project, with their permissions, into a checkout. */
    static void copy(Path checkout, String... names) throws IOException {
        for (String name : names) {
            Path target = checkout.resolve(name);
            Files.createDirectories(target.getParent());
            Files.copy(PROJECT.resolve(name), target, StandardCopyOption.COPY_ATTRIBUTES);
        }
    }

    static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.deleteIfExists(file); // never write through a symbolic link
        Files.writeString(file, text);
    }

    /** Creates a fake command. */
    static void script(Path file, String body) throws IOException {
        write(file, "#!/bin/sh\n" + body + "\n");
        assertThat(file.toFile().setExecutable(true)).isTrue();
    }
}
