package io.sierra.tools.transfer;

import static io.sierra.tools.transfer.TransferServerFixture.START_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the deadlines, snapshots and consumers of a store that is copied a second time. */
@SystemTest
final class SecondCopyStateTest {
    @TempDir private Path directory;
    private TransferServerFixture source;
    private TransferServerFixture target;

    @BeforeEach
    void start() throws IOException {
        source = new TransferServerFixture(directory.resolve("source"), false, /* partitions= */ 2);
        target = new TransferServerFixture(directory.resolve("target"), true, /* partitions= */ 3);
    }

    @AfterEach
    void stop() throws IOException {
        source.close();
        target.close();
    }

    @Test
    void changedDeadlinesSnapshotsAndCheckpoints_needNoOption() throws IOException {
        for (String stream : List.of("replaced", "fired", "paid", "kept")) {
            source.append(stream, "a", START_MILLIS);
            source.snapshot(stream, START_MILLIS);
            source.call("ELATER", "+1h", stream, "Due", "due");
        }
        catchUp(source);
        copy();
        source.call("ELATER", "+2h", "replaced", "Reminded");
        source.call("ELATER", "2020-01-01", "fired", "Due", "due");
        source.call("ELATER", "+1h", "fired", "Reminded");
        source.append("paid", "b", START_MILLIS);
        source.snapshot("paid", START_MILLIS);
        catchUp(source);

        copy();

        assertThat(deadlines(target)).hasSize(3).isEqualTo(deadlines(source));
        assertThat(target.payloads("fired")).containsExactly("a", "due");
        assertThat(target.snapshots("paid")).containsExactly("a", "ab");
        assertThat(catchUp(target)).isZero();
    }

    @Test
    void newDeadlineOfAnEmptiedStream_isSet() throws IOException {
        source.append("s", "a", START_MILLIS);
        copy();
        source.call("ETRIM", "s", "ALL");
        target.call("ETRIM", "s", "ALL");
        source.call("ELATER", "+1h", "s", "Due");

        copy("--renumber");

        assertThat(deadlines(target)).hasSize(1).isEqualTo(deadlines(source));
    }

    @Test
    void newDeadlineOfAStreamThatDiffers_isRejected() throws IOException {
        source.append("s", "a", START_MILLIS);
        copy();
        target.append("s", "own", START_MILLIS);
        source.call("ELATER", "+1h", "s", "Due");
        source.append("new", "n", START_MILLIS);

        assertThat(rejection()).contains("s (", "ends with another event", "--skip-bad");
        assertThat(target.payloads("new")).isEmpty();

        copy("--skip-bad");
        assertThat(target.payloads("new")).containsExactly("n");
        assertThat(deadlines(target)).isEmpty();
    }

    @Test
    void snapshotOfEventsThatTheTargetNeverGot_isNotSkippedSilently() throws IOException {
        source.append("s", "a", START_MILLIS);
        copy();
        source.append("s", "b", START_MILLIS);
        source.snapshot("s", START_MILLIS);
        source.call("ETRIM", "s", "KEEP", 0);

        assertThat(rejection("--renumber", "--keep-deleted")).contains("none of their events");

        copy("--renumber", "--keep-deleted", "--skip-bad");
        assertThat(target.snapshots("s")).isEmpty();
    }

    @Test
    void groupThatHasRunInTheTarget_getsProcessedEventsOnlyOnRequest() throws IOException {
        source.append("s", "a", START_MILLIS);
        catchUp(source);
        copy();
        target.append("own", "x", START_MILLIS);
        assertThat(catchUp(target)).isOne();
        copy();
        source.append("s", "b", START_MILLIS);
        catchUp(source);

        assertThat(rejection()).contains("$group-g", "--unfinished=START");

        copy("--unfinished=START");
        assertThat(catchUp(target)).isOne();
    }

    @Test
    void recoveredEvents_reachAGroupThatHasRunInTheTarget() throws IOException {
        source.append("s", "a", START_MILLIS);
        catchUp(source);
        target.append("s", "own", START_MILLIS);
        catchUp(target);

        copy("--ignore-versions");

        assertThat(catchUp(target)).isOne();
    }

    @Test
    void deadlineThatAnErasureWouldCancel_isRejected() throws IOException {
        source.append("s", "a", START_MILLIS);
        copy();
        source.call("EERASE", "s", 0, 0);
        source.call("ELATER", "+1h", "s", "Due");
        copy("--keep-deleted");

        assertThat(rejection("--erase")).contains("cancels the deadline", "--skip-bad");
        assertThat(deadlines(target)).hasSize(1);

        copy("--erase", "--skip-bad");
        assertThat(target.payloads("s")).containsExactly("");
    }

    @Test
    void erasedEvent_isFoundAlthoughAnotherStreamHasItsId() throws IOException {
        Map<Long, String> streamsByPartition = new HashMap<>();
        for (String stream : List.of("a", "b", "c", "d", "e", "f")) {
            RespReply reply = source.call("EAPPEND", stream, "Added", "kept");
            streamsByPartition.put(reply.get("partition_id").number(), stream);
        }
        assertThat(streamsByPartition).hasSize(2);
        String id = "5f0c2a52-8f0b-4c57-9d3e-0a6b1c7d2e94";
        for (String stream : streamsByPartition.values()) {
            source.call("EAPPEND", stream, "Added", "secret", "EVENT_ID", id);
        }
        target.close();
        target = new TransferServerFixture(directory.resolve("same"), false, /* partitions= */ 2);
        copy();

        for (String stream : streamsByPartition.values()) {
            source.call("EERASE", stream, 1, 1);
            CommandLineResult run = target.importFrom(export("--stream=" + stream), "--erase");

            assertThat(run.exitCode()).as(run.err()).isZero();
            assertThat(target.payloads(stream)).containsExactly("kept", "");
        }
    }

    @Test
    void deletedGroup_isReportedWithItsCommand() throws IOException {
        source.append("s", "a", START_MILLIS);
        catchUp(source);
        copy();
        source.call("EGROUP", "g", "DELETE");

        assertThat(rejection()).contains("EGROUP g DELETE", "--keep-deleted");

        copy("--keep-deleted");
        target.call("EGROUP", "g", "DELETE");
        copy();
    }

    @Test
    void incrementalCopy_keepsTheCheckpointInOtherPartitions() throws IOException {
        for (String stream : List.of("a", "b", "c", "d", "e", "f")) {
            source.append(stream, "old", START_MILLIS);
        }
        catchUp(source);
        copy();

        CommandLineResult run = target.importFrom(export("--from-time=" + (START_MILLIS + 1)));

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(catchUp(target)).isZero();
    }

    @Test
    void emptiedStreamWithUnknownTimes_takesNoLineTwice() throws IOException {
        Path file = directory.resolve("lines.jsonl");
        Files.writeString(file, "{\"stream\":\"s\",\"name\":\"E\",\"timestamp\":1700000000000}");
        assertThat(target.importFrom(file).exitCode()).isZero();
        target.call("ETRIM", "s", "KEEP", 0);
        target.awaitCompaction();
        target.call("ACL", "SETUSER", "admin", "on", ">secret", "~*", "+@all");
        target.call("ACL", "SETUSER", "default", "-eslife");

        assertThat(target.importFrom(file).err()).contains("--append-older");

        assertThat(target.importFrom(file, "--append-older").exitCode()).isZero();
    }

    /** Lets the group acknowledge all events and leave, and returns the number of events. */
    static int catchUp(TransferServerFixture store) throws IOException {
        int events = 0;
        RespReply page = store.call("EFEED", "GROUP", "g", "w");
        while (!page.events().isEmpty()) {
            events += page.events().size();
            page = store.call("EFEED", "GROUP", "g", "w", "ACK", page.get("token").text());
        }
        store.call("EFEED", "GROUP", "g", "w", "ACK", page.get("token").text(), "LEAVE");
        return events;
    }

    private static List<String> deadlines(TransferServerFixture store) throws IOException {
        return store.call("ELATERS").get("deadlines").elements().stream()
                .map(deadline -> deadline.get("event_id").text() + " " + deadline.get("due").text())
                .toList();
    }

    private Path export(String... options) {
        return source.exportTo(directory.resolve("export.jsonl"), options);
    }

    private void copy(String... options) {
        CommandLineResult run = target.importFrom(export(), options);
        assertThat(run.exitCode()).as(run.err()).isZero();
    }

    private String rejection(String... options) {
        CommandLineResult run = target.importFrom(export(), options);
        assertThat(run.exitCode()).as(run.err()).isOne();
        assertThat(run.err()).contains("nothing was imported");
        return run.err();
    }
}
