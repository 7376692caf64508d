package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.ConsoleAppender;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

final class LogControlTest {
    /** Standard output must stay clean, because export writes its events there. */
    @Test
    void subcommand_logsOnStandardError(@TempDir Path directory) {
        CommandLineResult.onStore(directory, directory.toString(), "stats");

        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        assertThat(context.getLogger(Logger.ROOT_LOGGER_NAME).iteratorForAppenders())
                .toIterable()
                .isNotEmpty()
                .allSatisfy(appender ->
                        assertThat(((ConsoleAppender<?>) appender).getTarget())
                                .isEqualTo("System.err"));
    }
}
