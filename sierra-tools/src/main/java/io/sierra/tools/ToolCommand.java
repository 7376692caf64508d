package io.sierra.tools;

import java.io.PrintWriter;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Base class of the subcommands, which print a result and return an exit code. */
@Command(
        mixinStandardHelpOptions = true,
        versionProvider = VersionProvider.class,
        usageHelpWidth = 100,
        exitCodeListHeading = "%nExit codes:%n",
        footerHeading = "%nExamples:%n")
public abstract class ToolCommand implements Callable<Integer> {
    private static final String CLEAR_SCREEN = "\u001b[H\u001b[J";

    @Spec private @Nullable CommandSpec spec;
    private @Nullable ProgressBar progress;

    /** Standard output, for results. Both writers flush at each println and printf. */
    protected final PrintWriter out() {
        return commandLine().getOut();
    }

    /** Standard error, for progress, warnings and failures. */
    protected final PrintWriter err() {
        return commandLine().getErr();
    }

    /** Creates a progress bar that {@link #clearProgress} removes if the command fails. */
    protected final ProgressBar progress(ProgressBar.Unit unit) {
        progress = ProgressBar.on(err(), unit);
        return progress;
    }

    /** Like {@link #progress(ProgressBar.Unit)}, for a command that prints continuously. */
    protected final ProgressBar progressBesideOutput(ProgressBar.Unit unit) {
        progress = ProgressBar.besideOutput(err(), unit);
        return progress;
    }

    /** Removes the progress bar, so that an error message starts on an empty line. */
    public final void clearProgress() {
        if (progress != null) {
            progress.clear();
        }
    }

    /** Clears the screen before a report is refreshed; without a terminal, prints a blank line. */
    protected final void beginScreen() {
        out().print(Terminal.isStandardOutput() ? CLEAR_SCREEN : System.lineSeparator());
    }

    /** Returns a usage error (exit code 2), whose text should name the invalid argument. */
    protected final ParameterException wrongUsage(String text) {
        return new ParameterException(commandLine(), text);
    }

    private CommandLine commandLine() {
        if (spec == null) {
            throw new IllegalStateException("the command was not initialized by picocli");
        }
        return spec.commandLine();
    }
}
