package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireNoProblems;

import io.sierra.crash.EmbeddedAppendLedger.EventLocation;
import io.sierra.crash.EmbeddedStoreMain.Fault;
import io.sierra.storage.EventStore;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreCheckListener;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.read.EventView;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Injects faults into an application with an embedded store, then kills or stops it. */
final class EmbeddedStoreScenario {
    private static final int ROUNDS_PER_STORE = 10;
    private static final int MAX_FAULTS = 5;
    private static final int MAX_PAUSE_MILLIS = 300;
    private static final int WAIT_TIMEOUT_SECONDS = 240;

    private final ScenarioContext run;
    private final SplittableRandom random;
    private final Path data;
    private final EmbeddedAppendLedger ledger = new EmbeddedAppendLedger();

    private EmbeddedStoreScenario(ScenarioContext run, Path directory) {
        this.run = run;
        this.random = run.random();
        this.data = directory.resolve("store");
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        for (int round = 1; round <= run.rounds(); ) {
            Path directory = run.newDirectory("embedded");
            EmbeddedStoreScenario store = new EmbeddedStoreScenario(run, directory);
            for (int i = 0; i < ROUNDS_PER_STORE && round <= run.rounds(); i++, round++) {
                Path answers = directory.resolve("answers-" + i);
                String history = store.runProgram(answers);
                run.log("round %d: %s", round, history);
                store.ledger.add(answers);
                store.check();
            }
            run.count("acknowledged", store.ledger.storedCount());
            run.countCompressed(store.data);
            DirectoryTreeUtils.delete(directory);
        }
    }

    /** Runs {@link EmbeddedStoreMain} until it exits, and returns a description of the faults. */
    private String runProgram(Path answers) throws IOException, InterruptedException {
        boolean virtual = random.nextBoolean();
        List<String> history = new ArrayList<>();
        history.add(virtual ? "some threads are virtual" : "no thread is virtual");
        Process process =
                new ProcessBuilder(
                                ProcessHandle.current().info().command().orElse("java"),
                                "-Xmx64m",
                                "-XX:+UseSerialGC",
                                "-XX:+DisplayVMOutputToStderr",
                                "-ea:io.sierra...",
                                "-Dcodec=" + run.codec(),
                                "-cp",
                                System.getProperty("java.class.path"),
                                EmbeddedStoreMain.class.getName(),
                                data.toString(),
                                answers.toString(),
                                Long.toString(random.nextLong()),
                                Boolean.toString(virtual))
                        .redirectError(
                                ProcessBuilder.Redirect.appendTo(
                                        run.directory().resolve("embedded.log").toFile()))
                        .start();
        try (PrintStream faults =
                        new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
                BufferedReader reader = process.inputReader()) {
            boolean runs = awaitAnswer(process, reader);
            for (int left = random.nextInt(MAX_FAULTS); runs && left > 0; left--) {
                pause();
                Fault fault = randomFault(virtual);
                history.add(fault.name());
                faults.println(fault);
                runs = awaitAnswer(process, reader);
                requireLocked(process, history);
            }
            pause();
            if (random.nextInt(4) == 0) {
                history.add("end");
                process.getOutputStream().close();
                awaitAnswer(process, reader);
            } else if (random.nextBoolean()) {
                Fault fault = randomFault(virtual);
                history.add(fault + " and SIGKILL");
                faults.println(fault);
                pause();
            } else {
                history.add("SIGKILL");
            }
        } finally {
            process.destroyForcibly().waitFor();
        }
        return String.join(", ", history);
    }

    /** Picks a random fault that the application's threads can be expected to survive. */
    private Fault randomFault(boolean virtual) {
        List<Fault> all = List.of(Fault.values());
        Fault fault;
        do {
            fault = all.get(random.nextInt(all.size()));
        } while (virtual && fault == Fault.FULL_HEAP); // the JDK may lose virtual threads
        run.count(fault.name(), 1);
        return fault;
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
    }

    /** Waits for a line from the application. Returns false if it exited instead. */
    private static boolean awaitAnswer(Process process, BufferedReader reader)
            throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_TIMEOUT_SECONDS);
        while (!reader.ready() && process.isAlive()) {
            if (System.nanoTime() > deadline) {
                ShellCommandRunner.run(
                        "kill", "-QUIT", Long.toString(process.pid())); // triggers a thread dump
                TimeUnit.SECONDS.sleep(1);
                throw new InvariantViolation("the program hangs; its threads are in embedded.log");
            }
            TimeUnit.MILLISECONDS.sleep(5);
        }
        return reader.ready() && reader.readLine() != null;
    }

    /** Fails if the store can be opened while the application has it open. */
    private void requireLocked(Process process, List<String> history) throws IOException {
        try (EventStore _ = EventStore.open(data, EmbeddedStoreMain.OPTIONS)) {
            require(!process.isAlive(), "two processes have the store open after %s", history);
        } catch (IOException _) {
            // Expected: the store is locked.
        }
    }

    private void check() throws IOException {
        Map<UUID, EventLocation> events = new HashMap<>();
        Map<String, Long> versions = new HashMap<>();
        try (EventStore store = EventStore.open(data, EmbeddedStoreMain.OPTIONS)) {
            store.setSegmentCodec(run.codec());
            var _ =
                    store.engine()
                            .compressNextSegment(); // a busy application starves the background
            // thread
            for (int id = 0; id < store.partitioning().partitionCount(); id++) {
                long[] next = {0};
                store.scanPartition(
                        id,
                        0,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        event -> {
                            EventLocation place = placeOf(event);
                            require(
                                    place.sequence() == next[0]++
                                            && place.version()
                                                    == versions.merge(place.stream(), 1L, Long::sum)
                                                            - 1,
                                    "%s comes after sequence %d and %d events of its stream",
                                    place,
                                    next[0] - 2,
                                    versions.getOrDefault(place.stream(), 0L) - 1);
                            events.put(EmbeddedStoreClient.idOf(event), place);
                            return true;
                        });
            }
        }
        ledger.compare(events);
        verify();
        run.count("checks", 1);
    }

    private static EventLocation placeOf(EventView event) {
        byte[] stream = new byte[event.streamIdLengthBytes()];
        event.copyStreamId(stream, 0);
        return new EventLocation(
                new String(stream, StandardCharsets.UTF_8),
                event.streamVersion(),
                event.partitionId(),
                event.partitionSequence());
    }

    /** Runs the checks of {@code sierradb verify}. */
    private void verify() throws IOException {
        List<String> problems = Collections.synchronizedList(new ArrayList<>());
        StoreCheckListener listener =
                new StoreCheckListener() {
                    @Override
                    public void onBytesRead(long lengthBytes) {}

                    @Override
                    public void onFinding(StoreCheckFinding finding) {
                        problems.add(finding.problem());
                    }

                    @Override
                    public void onNote(String note) {}
                };
        try (StoreFiles files = StoreFiles.open(data)) {
            new StoreCheck(files, listener).verify(1);
        }
        requireNoProblems(problems);
    }
}
