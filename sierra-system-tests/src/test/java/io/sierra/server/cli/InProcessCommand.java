package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Runs a command line of {@code sierradb} in this JVM, which is faster than a new process. */
public final class InProcessCommand implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 120;

    private final List<String> arguments;
    private final CompletableFuture<Boolean> ready = new CompletableFuture<>();
    private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

    private final StopSignal stopSignal =
            new StopSignal() {
                @Override
                void install() {
                    // The signals of this JVM belong to the test runner.
                }

                @Override
                String await() throws InterruptedException {
                    ready.complete(true);
                    return super.await();
                }
            };

    private InProcessCommand(List<String> arguments) {
        this.arguments = arguments;
    }

    /** Starts a server without waiting for it. */
    public static InProcessCommand launch(List<String> arguments) {
        InProcessCommand command = new InProcessCommand(arguments);
        Thread.ofPlatform().daemon().name("sierradb").start(command::execute);
        return command;
    }

    /** Runs a tool, which must succeed. */
    public static void run(String... arguments) {
        launch(List.of(arguments)).requireSuccess();
    }

    /** Waits until the server accepts connections, and fails if it exits instead. */
    public void requireReady() {
        assertThat(await(ready)).as("start of sierradb %s", arguments).isTrue();
    }

    /** Stops the server as SIGTERM does. */
    @Override
    public void close() {
        stopSignal.receive("SIGTERM");
        requireSuccess();
    }

    private void execute() {
        try {
            exitCode.complete(
                    Main.run(new NodeLauncher(), stopSignal, arguments.toArray(String[]::new)));
        } finally {
            ready.complete(false);
        }
    }

    private void requireSuccess() {
        assertThat(await(exitCode)).as("exit code of sierradb %s", arguments).isZero();
    }

    private static <T> T await(CompletableFuture<T> result) {
        return result.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }
}
