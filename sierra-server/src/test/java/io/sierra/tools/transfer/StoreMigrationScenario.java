package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.testing.SimulationTrace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * A simulation that migrates streams with snapshots, trims, deletions and erasures to another
 * store, uses them there and repeats the import. The source is the model: events and states must be
 * the same in the target.
 */
final class StoreMigrationScenario {
    private static final List<String> STREAMS = List.of("a", "b", "c");

    private final SplittableRandom random;
    private final SimulationTrace trace;
    private final Path directory;
    private final TransferServerFixture source;
    private final TransferServerFixture target;
    private final boolean compacts;

    /** Payloads of the erased events, and of the events of deleted streams. */
    private final Set<String> deleted = new HashSet<>();

    private long clock = TransferServerFixture.START_MILLIS;

    StoreMigrationScenario(
            SplittableRandom random,
            SimulationTrace trace,
            Path directory,
            TransferServerFixture source,
            TransferServerFixture target,
            boolean compacts) {
        this.random = random;
        this.trace = trace;
        this.directory = directory;
        this.source = source;
        this.target = target;
        this.compacts = compacts;
    }

    void run() throws IOException {
        List<String> lines = export();
        List<String> options =
                new ArrayList<>(random.nextBoolean() ? List.of("--erase") : List.of());
        if (random.nextBoolean()) {
            List<String> interrupted = new ArrayList<>(lines);
            interrupted.add(random.nextInt(lines.size() + 1), "interrupted");
            assertThat(importRenumberingIfRequired(interrupted, options).exitCode()).isOne();
        }
        CommandLineResult run = importRenumberingIfRequired(lines, options);
        assertThat(run.exitCode()).as(run.err()).isZero();
        for (String stream : STREAMS) {
            assertThat(target.payloads(stream)).as(stream).isEqualTo(source.payloads(stream));
            if (source.state(stream) != null) {
                assertThat(target.state(stream)).as(stream).isEqualTo(source.state(stream));
            }
            String contents = target.payloads(stream) + " " + target.snapshots(stream);
            assertThat(deleted).noneMatch(contents::contains);
        }
        clock += TransferServerFixture.CENTURY_MILLIS;
        for (int round = 0; round < 3; round++) {
            repeatImport(lines, options);
        }
    }

    /** Builds a random history and exports it whole, by stream, or appended to an older export. */
    private List<String> export() throws IOException {
        Path file = directory.resolve("export.jsonl");
        List<String> lines = new ArrayList<>();
        int kind = random.nextInt(3);
        useSource();
        if (kind == 0) {
            trace.note("the file begins with an export of this moment");
            lines.addAll(Files.readAllLines(source.exportTo(file)));
        }
        useSource();
        if (kind == 1) {
            trace.note("export each stream");
            for (String stream : STREAMS) {
                lines.addAll(Files.readAllLines(source.exportTo(file, "--stream", stream)));
            }
        } else {
            lines.addAll(Files.readAllLines(source.exportTo(file)));
        }
        return lines;
    }

    private void useSource() throws IOException {
        for (int i = random.nextInt(40); i > 0; i--) {
            String stream = anyStream();
            List<String> payloads = source.payloads(stream);
            int action = random.nextInt(24);
            if (action == 0 && !payloads.isEmpty()) {
                int index = random.nextInt(payloads.size());
                trace.note("erase %s of %s", payloads.get(index), stream);
                source.erase(stream, source.lastVersion(stream) + 1 - payloads.size() + index);
                noteDeleted(payloads.subList(index, index + 1));
            } else if (action == 1 && !payloads.isEmpty()) {
                trace.note("delete %s", stream);
                source.call("ETRIM", stream, "ALL");
                noteDeleted(payloads);
                if (random.nextInt(3) == 0) {
                    trace.note("late snapshot of %s", stream);
                    source.snapshot(
                            stream, source.lastVersion(stream), String.join("", payloads), ++clock);
                }
            } else {
                use(source, stream, /* leastKept= */ 0);
            }
        }
    }

    private void noteDeleted(List<String> payloads) {
        payloads.stream().filter(payload -> !payload.isEmpty()).forEach(deleted::add);
    }

    private void use(TransferServerFixture store, String stream, int leastKept) throws IOException {
        int action = random.nextInt(10);
        if (action < 2) {
            trace.note("snapshot %s", stream);
            store.snapshot(stream, ++clock);
        } else if (action == 2) {
            if (random.nextInt(4) > 0) {
                trace.note("snapshot %s", stream);
                store.snapshot(stream, ++clock);
            }
            int kept = random.nextInt(leastKept, 4);
            trace.note("keep %d of %s", kept, stream);
            store.call("ETRIM", stream, "KEEP", kept);
        } else {
            append(store, stream);
        }
    }

    private void append(TransferServerFixture store, String stream) throws IOException {
        String payload = "e%d;".formatted(++clock - TransferServerFixture.START_MILLIS);
        trace.note("append %s to %s", payload, stream);
        store.append(stream, payload, clock);
    }

    /** Imports the lines, and adds {@code --renumber} to the options if the import asks for it. */
    private CommandLineResult importRenumberingIfRequired(List<String> lines, List<String> options)
            throws IOException {
        List<Object> before = contentsOfTarget();
        CommandLineResult run = importLines(lines, options);
        if (!run.err().contains("--renumber")) {
            return run;
        }
        assertThat(contentsOfTarget()).as("after a refusal").isEqualTo(before);
        boolean isTrimmed = false;
        for (String stream : STREAMS) {
            isTrimmed |=
                    source.payloads(stream).size() <= source.lastVersion(stream)
                            && !source.snapshots(stream).isEmpty();
        }
        assertThat(isTrimmed).as("a reason to refuse").isTrue();
        options.add("--renumber");
        return importLines(lines, options);
    }

    /** Checks that a repeated import changes nothing, whether or not it is rejected. */
    private void repeatImport(List<String> lines, List<String> options) throws IOException {
        for (int i = random.nextInt(15); i > 0; i--) {
            String stream = anyStream();
            if (random.nextInt(25) == 0) {
                trace.note("delete %s", stream);
                target.call("ETRIM", stream, "ALL");
                append(target, stream);
            } else {
                use(target, stream, /* leastKept= */ 1);
            }
        }
        if (compacts) {
            target.awaitCompaction();
        }
        List<Object> before = contentsOfTarget();
        CommandLineResult run = importLines(lines, options);
        if (run.exitCode() != 0) {
            assertThat(run.err()).contains("nothing was imported", "--append-older");
        }
        assertThat(contentsOfTarget()).as("after a repeated import").isEqualTo(before);
    }

    private CommandLineResult importLines(List<String> lines, List<String> options)
            throws IOException {
        Path file = Files.write(directory.resolve("import.jsonl"), lines);
        CommandLineResult run = target.importFrom(file, options.toArray(String[]::new));
        trace.note("import %s: %s%s", options, run.out(), run.err());
        return run;
    }

    private List<Object> contentsOfTarget() throws IOException {
        List<Object> contents = new ArrayList<>();
        for (String stream : STREAMS) {
            contents.add(List.of(stream, target.payloads(stream), target.snapshots(stream)));
        }
        return contents;
    }

    private String anyStream() {
        return STREAMS.get(random.nextInt(STREAMS.size()));
    }
}
