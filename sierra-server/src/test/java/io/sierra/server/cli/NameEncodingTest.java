package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class NameEncodingTest {
    private static final NameEncoding ASCII = new NameEncoding("ANSI_X3.4-1968");
    private static final String GARBLED = "donn\uFFFD\uFFFDes";

    @Test
    void problem_nameThatCannotBeRead_saysWhichAndWhatToDo() {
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
    void problem_namesThatCanBeRead_isNone() {
        assertThat(problem(ASCII, Map.of("NAME", GARBLED, "HOME", "/root"), "/", "export"))
                .isNull();
        assertThat(problem(new NameEncoding("UTF-8"), Map.of(), "/", "--stream", GARBLED)).isNull();
    }

    private static @Nullable String problem(
            NameEncoding encoding,
            Map<String, String> environment,
            String workingDirectory,
            String... arguments) {
        return encoding.problem(arguments, environment, workingDirectory);
    }
}
