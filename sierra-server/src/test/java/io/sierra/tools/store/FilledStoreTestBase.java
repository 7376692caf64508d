package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Base class that gives each test its own copy of a {@link FilledStoreFixture}. */
abstract class FilledStoreTestBase {
    @TempDir private static Path shared;
    private static FilledStoreFixture original;

    @TempDir Path home;
    FilledStoreFixture filled;

    @BeforeAll
    static void fill() throws IOException {
        original = FilledStoreFixture.in(shared.resolve("data"));
    }

    @BeforeEach
    void copy() throws IOException {
        filled = original.copyTo(home.resolve("data"));
    }

    /** Replaces the merged index runs with separate index files for each sealed segment. */
    final void unmerge() {
        assertThat(runOnStore("reindex").exitCode()).isZero();
    }

    final CommandLineResult runOnStore(String command, String... options) {
        return CommandLineResult.onStore(home, filled.directory(), command, options);
    }
}
