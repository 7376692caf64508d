package io.sierra.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The tarball from this build, unpacked in a directory. */
record UnpackedTarball(Path home) {
    static final String VERSION = property("sierra.version");
    static final Path ARCHIVE = Path.of(property("sierra.archive"));
    private static final String STUBS = "stubs";

    static UnpackedTarball in(Path folder) throws IOException, InterruptedException {
        Process tar =
                new ProcessBuilder("tar", "-xzf", ARCHIVE.toString())
                        .directory(folder.toFile())
                        .inheritIO()
                        .start();
        assertThat(tar.waitFor()).isZero();
        // At a low priority, the CDS training run would starve beside the other test JVMs.
        Path nice = Files.createDirectory(folder.resolve(STUBS)).resolve("nice");
        Files.writeString(nice, "#!/bin/sh\nexec \"$@\"\n");
        assertThat(nice.toFile().setExecutable(true)).isTrue();
        return new UnpackedTarball(folder.resolve("sierradb-" + VERSION));
    }

    /** A property that the build passes to the tests. */
    static String property(String name) {
        return assertThat(System.getProperty(name)).as(name).isNotNull().actual();
    }

    /**
     * Prepares a {@code sierradb} command for a user who has configured nothing but the test JDK.
     *
     * @param userHome the user's home and working directory
     */
    ProcessBuilder sierradb(Path userHome, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(home.resolve("bin/sierradb").toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.directory(Files.createDirectories(userHome).toFile());
        builder.environment().keySet().removeIf(name -> name.matches("(SIERRA|XDG)_.*"));
        builder.environment().put("HOME", userHome.toString());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("PATH", home.resolveSibling(STUBS) + ":" + System.getenv("PATH"));
        return builder;
    }
}
