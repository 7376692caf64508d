package io.sierra.server.cli.tool;

import java.io.PrintWriter;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A subcommand: does one thing, prints the result and ends with an exit code. */
@Command(
        mixinStandardHelpOptions = true,
        versionProvider = Version.class,
        usageHelpWidth = 100,
        exitCodeListHeading = "%nExit codes:%n",
        footerHeading = "%nExamples:%n")
public abstract class ToolCommand implements Callable<Integer> {
    /** Moves the cursor to the upper left and clears the rest. */
    private static final String CLEAR_SCREEN = "\u001b[H\u001b[J";

    @Spec private @Nullable CommandSpec spec;
    private @Nullable Progress progress;

    /** Standard output, for results. */
    protected final PrintWriter out() {
        return commandLine().getOut();
    }

    /** Standard error, for progress, warnings and failures. */
    protected final PrintWriter err() {
        return commandLine().getErr();
    }

    /** Shows the command's progress until it ends or fails. */
    protected final Progress progress(Progress.Unit unit) {
        return showing(Progress.on(err(), unit));
    }

    /** Shows the progress of a command that prints all the time. */
    protected final Progress progressBesideOutput(Progress.Unit unit) {
        return showing(Progress.besideOutput(err(), unit));
    }

    private Progress showing(Progress shown) {
        progress = shown;
        return shown;
    }

    /** Removes the progress line, so that a failure has a line of its own. */
    public final void clearProgress() {
        if (progress != null) {
            progress.clear();
        }
    }

    /** Begins a new screen for a repeated report; without a terminal the report goes on below. */
    protected final void beginScreen() {
        out().print(Terminal.isStandardOutput() ? CLEAR_SCREEN : System.lineSeparator());
    }

    /** Exception that ends the command with exit code 2; the text names the argument. */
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
