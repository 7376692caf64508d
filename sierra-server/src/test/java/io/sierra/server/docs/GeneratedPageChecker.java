package io.sierra.server.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** Compares a committed page of the manual with the text that its generator produces. */
public final class GeneratedPageChecker {
    private static final String UPDATE = "sierra.docs.update";
    private static final String HOW_TO_REGENERATE =
            "./mvnw test -pl sierra-server -am -Dtest='*PageTest,*PagesTest' -D" + UPDATE + "=true";

    private GeneratedPageChecker() {}

    /** Asserts the page's content, or rewrites the page if {@code -Dsierra.docs.update=true}. */
    public static void assertCurrent(Path page, String content) {
        try {
            if (Boolean.getBoolean(UPDATE)) {
                Files.createDirectories(Objects.requireNonNull(page.toAbsolutePath().getParent()));
                Files.writeString(page, content, UTF_8);
                return;
            }
            assertThat(Files.exists(page) ? Files.readString(page, UTF_8) : "")
                    .as(
                            "%s is generated and out of date. To regenerate it, run: %s",
                            page, HOW_TO_REGENERATE)
                    .isEqualToNormalizingNewlines(content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
