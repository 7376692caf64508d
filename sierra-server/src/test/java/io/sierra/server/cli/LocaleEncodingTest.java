package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class LocaleEncodingTest {
    private static final LocaleEncoding ASCII = new LocaleEncoding("ANSI_X3.4-1968");
    private static final String GARBLED = "donn\uFFFD\uFFFDes";

    @Test
    void undecodableInput_errorNamesTheInputAndTheRemedy() {
        assertThat(problem(ASCII, Map.of(), "/", "export", "--stream", GARBLED))
                .isEqualTo(
                        "cannot decode argument 3, because this locale uses the encoding"
                                + " ANSI_X3.4-1968: set LC_ALL=C.UTF-8");
        assertThat(problem(ASCII, Map.of("SIERRA_DIR", GARBLED), "/"))
                .startsWith("cannot decode variable SIERRA_DIR");
        assertThat(problem(ASCII, Map.of(), "/" + GARBLED))
                .startsWith("cannot decode the working directory");
    }

    @Test
    void decodableOrUnusedInput_causesNoError() {
        assertThat(problem(ASCII, Map.of("NAME", GARBLED, "HOME", "/root"), "/", "export"))
                .isNull();
        assertThat(problem(new LocaleEncoding("UTF-8"), Map.of(), "/", "--stream", GARBLED))
                .isNull();
    }

    private static @Nullable String problem(
            LocaleEncoding encoding,
            Map<String, String> environment,
            String workingDirectory,
            String... arguments) {
        return encoding.problem(arguments, environment, workingDirectory);
    }
}
