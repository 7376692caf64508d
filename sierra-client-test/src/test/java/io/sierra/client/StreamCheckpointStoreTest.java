package io.sierra.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.internal.projection.CheckpointStore;
import io.sierra.client.internal.projection.DeadLetterFactory;
import io.sierra.client.internal.projection.DeadLetterQueue;
import io.sierra.client.internal.projection.StreamCheckpointStore;
import io.sierra.client.resp.StoredEvent;
import io.sierra.client.test.TestStore;
import io.sierra.protocol.version.ExpectedVersion;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the checkpoints that a processor keeps in the event store. */
class StreamCheckpointStoreTest {
    private final String name = "größe-" + UUID.randomUUID();
    private final String stream = "$processor-" + name;
    private final SierraClient client = TestStore.open();
    private final TypedEvents<RawEvent> events = client.store(EventTypes.raw());
    private final StreamCheckpointStore store =
            new StreamCheckpointStore(client.checkpointStreams(), name, /* saveNanos= */ 0);

    @AfterEach
    void close() {
        client.close();
    }

    private static StoredEvent event(String of, long sequence) {
        byte[] nothing = {};
        return new StoredEvent(UUID.randomUUID(), 7, sequence, 0, 0, of, "E", nothing, nothing);
    }

    private void move(long from, long to) throws Exception {
        assertThat(store.<Boolean>transact(changes -> changes.move(7, from, to))).isTrue();
    }

    private List<Recorded<RawEvent>> stored() {
        return events.read(stream).stream().toList();
    }

    private static String text(Recorded<RawEvent> state) {
        return new String(state.event().payload(), StandardCharsets.UTF_8);
    }

    @Test
    void checkpoint_isStored_afterHandledEventOrManySkippedEvents() throws Exception {
        store.transact(changes -> {
            changes.begin(7);
            return true;
        });
        store.onHandled(event("order-1", 2));
        move(0, 2);
        assertThat(stored()).hasSize(2);
        move(2, 3);
        assertThat(stored()).as("the position after the event itself").hasSize(3);

        move(3, 4); // past the checkpoint event itself
        store.onHandled(event(stream, 4));
        store.onHandled(event("$group-mails", 5));
        move(4, 6);
        assertThat(stored()).as("nothing has happened but states").hasSize(3);
        move(6, 1003);
        assertThat(stored()).hasSize(4);

        move(1003, 1004);
        store.flush();
        store.flush();
        assertThat(stored()).as("the end stores the rest, once").hasSize(5);
        assertThat(text(stored().get(4))).contains("position.7=1004");
    }

    @Test
    void bufferedCheckpoint_doesNotOverwriteLaterCheckpointOfAnotherInstance() throws Exception {
        store.transact(changes -> {
            changes.begin(7);
            return true;
        });
        StreamCheckpointStore other =
                new StreamCheckpointStore(client.checkpointStreams(), name, Long.MAX_VALUE);
        assertThat(other.<Boolean>transact(changes -> changes.move(7, 0, 3))).isTrue();
        move(0, 5);
        store.flush();
        other.flush();
        assertThat(other.transact(CheckpointStore.Operations::positions)).containsEntry(7, 5L);
    }

    @Test
    void rewindByServer_survivesAnAppendThatExpectedALostVersion() throws Exception {
        for (String state : List.of("position.7=2\nnote.reset=cut-1;", "position.7=9")) {
            events.append(
                    stream,
                    ExpectedVersion.any(),
                    new RawEvent("ProcessorChanged", state.getBytes(StandardCharsets.UTF_8)));
        }
        assertThat(store.awaitRewind("")).isTrue();
        move(2, 3);
        store.flush();
        assertThat(text(stored().get(2))).contains("position.7=3", "cut-1;");
    }

    @Test
    void bufferedCheckpoint_doesNotUndoRewind() throws Exception {
        store.transact(changes -> {
            changes.begin(7);
            return changes.move(7, 0, 5);
        });
        StreamCheckpointStore other =
                new StreamCheckpointStore(client.checkpointStreams(), name, Long.MAX_VALUE);
        assertThat(other.<Boolean>transact(changes -> changes.move(7, 5, 8))).isTrue();
        move(5, 2);
        store.flush();
        other.flush();
        assertThat(other.transact(CheckpointStore.Operations::positions)).containsEntry(7, 2L);
    }

    @Test
    void handover_makesBufferedCheckpointVisibleToTheNextOwner() throws Exception {
        store.transact(changes -> {
            changes.begin(7);
            return true;
        });
        StreamCheckpointStore owner =
                new StreamCheckpointStore(client.checkpointStreams(), name, Long.MAX_VALUE);
        assertThat(owner.<Boolean>transact(changes -> changes.move(7, 0, 3))).isTrue();
        owner.flush();
        store.flush();
        assertThat(store.transact(CheckpointStore.Operations::positions)).containsEntry(7, 3L);
    }

    @Test
    void parkedReason_omitsExceptionMessages() throws Exception {
        List<String> reasons =
                List.of(
                        "java.lang.IllegalStateException: x.Mails$NoUserException: 550"
                                + " <ann.Error@example.com>",
                        "ann.smith: no such user",
                        DeadLetterFactory.BLOCKED_BY_EARLIER);
        store.transact(changes -> {
            for (int i = 0; i < reasons.size(); i++) {
                changes.park(DeadLetterFactory.of(event("user-1", i), reasons.get(i)));
            }
            return true;
        });
        assertThat(new DeadLetterQueue(store).list())
                .extracting(ParkedEvents.Entry::reason)
                .containsExactly(
                        "java.lang.IllegalStateException: x.Mails$NoUserException",
                        "see the application log",
                        DeadLetterFactory.BLOCKED_BY_EARLIER);
    }

    /** Older clients stored exception messages. Erasing removes them but keeps the checkpoints. */
    @Test
    void erase_storesRedactedState_andErasesEarlierStates() throws Exception {
        String old =
                "position.7=3\nparked.7.2=%s\\nx.NoException\\: ann@example.com\\nuser-1\n"
                        .formatted(UUID.randomUUID());
        for (int i = 0; i < 2; i++) {
            events.append(
                    stream,
                    ExpectedVersion.any(),
                    new RawEvent("ProcessorChanged", old.getBytes(StandardCharsets.UTF_8)));
        }
        assertThat(client.erase(stream, CommandId.of("request")))
                .isEqualTo(new Erased(stream, 2, 0, 1));
        assertThat(stored())
                .extracting(state -> state.event().name())
                .containsExactly("$erased", "$erased", "ProcessorChanged");
        assertThat(text(stored().get(2))).contains("position.7=3", "x.NoException", "user-1");
        assertThat(text(stored().get(2))).doesNotContain("ann@");
        move(3, 4);
    }

    /** Older servers also erase the newest checkpoint when asked to. */
    @Test
    void erasedCheckpoints_throwInsteadOfRestartingFromZero() {
        events.append(stream, ExpectedVersion.empty(), new RawEvent("$erased", new byte[0]));
        assertThatThrownBy(() -> store.transact(CheckpointStore.Operations::positions))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining(stream + " were erased");
    }
}
