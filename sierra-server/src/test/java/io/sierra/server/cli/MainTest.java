package io.sierra.server.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link Main} in a subprocess with unusual locales, without the launcher script. */
@EnabledOnOs(OS.LINUX)
@IntegrationTest
final class MainTest {
    @TempDir Path store;

    @Test
    @SystemTest
    void arabicLocale_stillPrintsAsciiDigits() throws Exception {
        EventStore.open(store, StoreOptions.defaults().withPartitioning(12, 1)).close();

        String arabic = "-Duser.language=ar -Duser.country=EG";
        assertThat(run(arabic, "stats --dir " + store)).contains("0 events, 0 streams");
    }

    @Test
    void nonUtf8Locale_undecodableArgument_isRejected() throws Exception {
        String umlaut = "$(printf '\\303\\274')"; // ü in UTF-8, independent of this JVM's locale
        assertThat(run("", "export --stream " + umlaut))
                .startsWith(
                        "sierradb: cannot decode argument 3, because this locale uses the encoding"
                                + " ")
                .endsWith("set LC_ALL=C.UTF-8\n");
    }

    /** Runs the program through a shell in the C locale and returns its output. */
    private static String run(String flags, String arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("/bin/sh", "-c"));
        command.add("exec \"$0\" @../bin/jvm.options " + flags + " -cp \"$1\" \"$2\" " + arguments);
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add(System.getProperty("java.class.path"));
        command.add(Main.class.getName());
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("LC_ALL", "C");
        return new String(builder.start().getInputStream().readAllBytes(), UTF_8);
    }
}
