package io.sierra.server.cli.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandRun;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Base of tests of commands on a {@link FilledStore}; each test has its own copy. */
abstract class FilledStoreTest {
    @TempDir private static Path shared;
    private static FilledStore original;

    @TempDir Path home;
    FilledStore filled;

    @BeforeAll
    static void fill() throws IOException {
        original = FilledStore.in(shared.resolve("data"));
    }

    @BeforeEach
    void copy() throws IOException {
        filled = original.copyTo(home.resolve("data"));
    }

    /** Gives each sealed segment index files of its own, in place of the runs. */
    final void unmerge() {
        assertThat(runOnStore("reindex").exitCode()).isZero();
    }

    final CommandRun runOnStore(String command, String... options) {
        return CommandRun.onStore(home, filled.directory(), command, options);
    }
}
