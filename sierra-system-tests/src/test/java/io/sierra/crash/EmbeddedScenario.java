package io.sierra.crash;

import io.sierra.crash.EmbeddedLedger.Place;
import io.sierra.crash.EmbeddedMain.Trouble;
import io.sierra.storage.EventStore;
import io.sierra.storage.check.CheckListener;
import io.sierra.storage.check.Finding;
import io.sierra.storage.check.StoreCheck;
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

/** A store in a program that gets into trouble, and is killed or ends. */
final class EmbeddedScenario {
    private static final int ROUNDS_OF_A_STORE = 10;
    private static final int MAX_TROUBLES = 5;
    private static final int MAX_PAUSE_MILLIS = 300;
    private static final int PATIENCE_SECONDS = 240;

    private final Run run;
    private final SplittableRandom random;
    private final Path data;
    private final EmbeddedLedger ledger = new EmbeddedLedger();

    private EmbeddedScenario(Run run, Path directory) {
        this.run = run;
        this.random = run.random();
        this.data = directory.resolve("store");
    }

    static void run(Run run) throws IOException, InterruptedException {
        for (int round = 1; round <= run.rounds(); ) {
            Path directory = run.newDirectory("embedded");
            EmbeddedScenario store = new EmbeddedScenario(run, directory);
            for (int i = 0; i < ROUNDS_OF_A_STORE && round <= run.rounds(); i++, round++) {
                Path answers = directory.resolve("answers-" + i);
                String story = store.runProgram(answers);
                run.say("round %d: %s", round, story);
                store.ledger.add(answers);
                store.check();
            }
            run.count("acknowledged", store.ledger.storedCount());
            Directories.delete(directory);
        }
    }

    /** Runs a program to its end, and tells what happened to it. */
    private String runProgram(Path answers) throws IOException, InterruptedException {
        boolean virtual = random.nextBoolean();
        List<String> story = new ArrayList<>();
        story.add(virtual ? "some threads are virtual" : "no thread is virtual");
        Process process =
                new ProcessBuilder(
                                ProcessHandle.current().info().command().orElse("java"),
                                "-Xmx64m",
                                "-XX:+UseSerialGC",
                                "-XX:+DisplayVMOutputToStderr",
                                "-ea:io.sierra...",
                                "-cp",
                                System.getProperty("java.class.path"),
                                EmbeddedMain.class.getName(),
                                data.toString(),
                                answers.toString(),
                                Long.toString(random.nextLong()),
                                Boolean.toString(virtual))
                        .redirectError(
                                ProcessBuilder.Redirect.appendTo(
                                        run.directory().resolve("embedded.log").toFile()))
                        .start();
        try (PrintStream troubles =
                        new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
                BufferedReader reader = process.inputReader()) {
            boolean runs = awaitAnswer(process, reader);
            for (int left = random.nextInt(MAX_TROUBLES); runs && left > 0; left--) {
                pause();
                Trouble trouble = anyTrouble(virtual);
                story.add(trouble.name());
                troubles.println(trouble);
                runs = awaitAnswer(process, reader);
                requireTaken(process, story);
            }
            pause();
            if (random.nextInt(4) == 0) {
                story.add("end");
                process.getOutputStream().close();
                awaitAnswer(process, reader);
            } else if (random.nextBoolean()) {
                Trouble trouble = anyTrouble(virtual);
                story.add(trouble + " and SIGKILL");
                troubles.println(trouble);
                pause();
            } else {
                story.add("SIGKILL");
            }
        } finally {
            process.destroyForcibly().waitFor();
        }
        return String.join(", ", story);
    }

    /** A trouble that the program's threads can be expected to survive. */
    private Trouble anyTrouble(boolean virtual) {
        List<Trouble> all = List.of(Trouble.values());
        Trouble trouble;
        do {
            trouble = all.get(random.nextInt(all.size()));
        } while (virtual && trouble == Trouble.FULL_HEAP); // the JDK loses some of them then
        run.count(trouble.name(), 1);
        return trouble;
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
    }

    /** Waits until the program answers, or has ended; then this is false. */
    private static boolean awaitAnswer(Process process, BufferedReader reader)
            throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (!reader.ready() && process.isAlive()) {
            if (System.nanoTime() > deadline) {
                Shell.run("kill", "-QUIT", Long.toString(process.pid())); // prints its threads
                TimeUnit.SECONDS.sleep(1);
                throw new Violation("the program hangs; its threads are in embedded.log");
            }
            TimeUnit.MILLISECONDS.sleep(5);
        }
        return reader.ready() && reader.readLine() != null;
    }

    /** Requires that nobody else can open the store while the program has it. */
    private void requireTaken(Process process, List<String> story) throws IOException {
        try (EventStore _ = EventStore.open(data, EmbeddedMain.OPTIONS)) {
            Violation.unless(
                    !process.isAlive(), "two processes have the store open after %s", story);
        } catch (IOException _) {
            // It is in use.
        }
    }

    private void check() throws IOException {
        Map<UUID, Place> events = new HashMap<>();
        Map<String, Long> versions = new HashMap<>();
        try (EventStore store = EventStore.open(data, EmbeddedMain.OPTIONS)) {
            for (int id = 0; id < store.partitioning().partitionCount(); id++) {
                long[] next = {0};
                store.scanPartition(
                        id,
                        0,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        event -> {
                            Place place = placeOf(event);
                            Violation.unless(
                                    place.sequence() == next[0]++
                                            && place.version()
                                                    == versions.merge(place.stream(), 1L, Long::sum)
                                                            - 1,
                                    "%s comes after sequence %d and %d events of its stream",
                                    place,
                                    next[0] - 2,
                                    versions.getOrDefault(place.stream(), 0L) - 1);
                            events.put(EmbeddedClient.idOf(event), place);
                            return true;
                        });
            }
        }
        ledger.compare(events);
        verify();
        run.count("checks", 1);
    }

    private static Place placeOf(EventView event) {
        byte[] stream = new byte[event.streamIdLengthBytes()];
        event.copyStreamId(stream, 0);
        return new Place(
                new String(stream, StandardCharsets.UTF_8),
                event.streamVersion(),
                event.partitionId(),
                event.partitionSequence());
    }

    /** Does what {@code sierradb verify} does. */
    private void verify() throws IOException {
        List<String> problems = Collections.synchronizedList(new ArrayList<>());
        CheckListener listener =
                new CheckListener() {
                    @Override
                    public void read(long lengthBytes) {}

                    @Override
                    public void found(Finding finding) {
                        problems.add(finding.problem());
                    }

                    @Override
                    public void noted(String note) {}
                };
        try (StoreFiles files = StoreFiles.open(data)) {
            new StoreCheck(files, listener).verify(1);
        }
        Violation.ifAny(problems);
    }
}
