package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.testing.ChildJvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A Kafka broker or a Connect worker, which {@code sierra-system-tests/kafka/run} starts. */
final class KafkaProcess implements AutoCloseable {
    private final String role;
    private final Path log;
    private final ProcessBuilder builder;
    private Process process;

    /**
     * Starts the process without waiting for it.
     *
     * @param role {@code broker} or {@code worker}
     * @param brokerPort the first of three consecutive ports
     * @param settings additional properties, as {@code name=value}
     */
    KafkaProcess(ScenarioContext run, String role, int brokerPort, String... settings)
            throws IOException {
        this.role = role;
        log = run.directory().resolve(role + ".log");
        builder =
                new ProcessBuilder(
                                script(run),
                                role,
                                run.directory().toString(),
                                Integer.toString(brokerPort))
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.command().addAll(List.of(settings));
        builder.environment().put("KAFKA_OPTS", ChildJvm.QUICK_START);
        process = builder.start();
    }

    /** Downloads Kafka, unless an earlier run has done so. */
    static void install(ScenarioContext run) throws IOException, InterruptedException {
        ShellCommandRunner.run(script(run), "install");
    }

    private static String script(ScenarioContext run) {
        return run.home().resolve("sierra-system-tests/kafka/run").toString();
    }

    /** Sends SIGKILL and starts a new process. */
    void killAndRestart() throws IOException {
        requireAlive();
        close();
        process = builder.start();
    }

    void requireAlive() {
        require(process.isAlive(), "the %s has exited; see %s", role, log);
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().join();
    }
}
