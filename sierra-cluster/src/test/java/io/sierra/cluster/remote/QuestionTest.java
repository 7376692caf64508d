package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Messages between nodes about partitions that one of them does not have. */
final class QuestionTest {
    private static final StreamId STREAM = StreamId.of("order-ä");
    private static final Question.Part PART = new Question.Part(5, 1L << 40);

    private static Stream<Question> questions() {
        List<Question.Part> parts = List.of(PART, new Question.Part(70, 0));
        ScanRange search = new ScanRange(1, 9, true, new EventSelection(3, 4).containing("客户"));
        return Stream.of(
                new Question.OldScanStream(PART, STREAM, STREAM.defaultPartitionKey(), 3, 4, 5),
                new Question.OldScanPartition(PART, 0, Long.MAX_VALUE, Long.MAX_VALUE),
                new Question.StreamEvents(
                        PART, STREAM, STREAM.defaultPartitionKey(), new ScanRange(1, 9, true), 5),
                new Question.PartitionEvents(
                        PART, new ScanRange(0, Long.MAX_VALUE, false, new EventSelection(3, 4)), 0),
                new Question.StreamEvents(PART, STREAM, STREAM.defaultPartitionKey(), search, 5),
                new Question.PartitionEvents(PART, search, 5),
                new Question.LastVersion(PART, STREAM, STREAM.defaultPartitionKey()),
                new Question.FindEvent(parts, new EventId(-1, 2)),
                new Question.FindStream(parts, STREAM),
                new Question.ListStreams(
                        parts, new StreamRange(new byte[] {1}, STREAM.utf8()), 1_000),
                new Question.CountEvents(parts, EventGrouping.DAY));
    }

    @ParameterizedTest
    @MethodSource("questions")
    void read_question_isAsItWasWritten(Question question) {
        MessageWriter out = new MessageWriter(1);
        question.write(out);

        assertThat(Question.read(new MessageReader(out.toBytes()))).isEqualTo(question);
    }

    @Test
    void read_questionForNames_hasThem() {
        byte[] name = {65, 66};
        EventSelection selection = new EventSelection(3, 4, List.of(name, new byte[0]));
        MessageWriter out = new MessageWriter(1);
        new Question.PartitionEvents(PART, new ScanRange(5, 6, true, selection), 7).write(out);

        Question.PartitionEvents read =
                (Question.PartitionEvents) Question.read(new MessageReader(out.toBytes()));
        assertThat(read.range().selection().names()).containsExactly(name, new byte[0]);
        assertThat(read.count()).isEqualTo(7);
    }

    @Test
    void read_pagesOfStreams_areAsTheyWereWritten() {
        List<ListedStream> streams =
                List.of(
                        new ListedStream(STREAM, STREAM.defaultPartitionKey(), 65_535, 0, -1),
                        new ListedStream(StreamId.of("z"), STREAM.defaultPartitionKey(), 0, 7, 8));
        for (Optional<StreamId> end : List.of(Optional.<StreamId>empty(), Optional.of(STREAM))) {
            StreamPage page = new StreamPage(streams, end);
            MessageWriter out = new MessageWriter(1);
            StreamPageCodec.write(page, out);

            assertThat(StreamPageCodec.read(new MessageReader(out.toBytes()))).isEqualTo(page);
        }
    }

    @Test
    void read_counts_areAsTheyWereWritten() {
        EventCounts counts =
                new EventCounts(2, 1L << 40, new TreeMap<>(Map.of("", 1L, "Gel\u00f6scht", 5L)));
        MessageWriter out = new MessageWriter(1);
        EventCountsCodec.write(counts, out);

        assertThat(EventCountsCodec.read(new MessageReader(out.toBytes()))).isEqualTo(counts);
    }

    @Test
    void read_news_areAsTheyWereWritten() {
        PartitionMetadata metadata =
                new PartitionMetadata(7, 3, 4099, 2, 1000, 900, List.of(3, 0, 4));
        MessageWriter out = new MessageWriter(1);
        metadata.write(out);

        assertThat(PartitionMetadata.read(new MessageReader(out.toBytes()))).isEqualTo(metadata);
    }

    @Test
    void read_answers_areAsTheyWereWritten() {
        MessageWriter found = new MessageWriter(1).code(Answer.FOUND);
        EventPage.write(new FakeEvent(1, 2, "s", "payload"), found);
        Answer.endFound(found, -1);
        MessageWriter notHere = new MessageWriter(1);
        Answer.writeNotHere(notHere, "why");

        assertThat(Answer.read(new MessageReader(notHere.toBytes())))
                .isEqualTo(new Answer.NotHere("why"));
        Answer.Found read = (Answer.Found) Answer.read(new MessageReader(found.toBytes()));
        assertThat(read.value()).isEqualTo(-1);
        EventPage page = new EventPage(read.events());
        assertThat(page.next()).isTrue();
        assertThat(FakeEvent.describe(page)).isEqualTo("1/2 s payload");
        assertThat(page.next()).isFalse();
    }

    private static String hex(Consumer<MessageWriter> content) {
        MessageWriter out = new MessageWriter(1);
        content.accept(out);
        return HexFormat.of().formatHex(out.toBytes());
    }

    /** Nodes of two releases ask each other: these are the bytes of the first that had clusters. */
    @Test
    void questionsAndAnswers_matchGoldenBytes() {
        StreamId stream = StreamId.of("s");
        PartitionKey key = new PartitionKey(3, 4);
        String id = "0300000000000000" + "0400000000000000";
        String part = "05" + "ac02";
        Question.Part five = new Question.Part(5, 300);
        List<Question.Part> parts = List.of(five);

        assertThat(hex(new Question.OldScanStream(five, stream, key, 6, 7, 8)::write))
                .isEqualTo("01" + part + "0173" + id + "060708");
        assertThat(hex(new Question.OldScanPartition(five, 6, 7, 8)::write))
                .isEqualTo("02" + part + "060708");
        assertThat(hex(new Question.LastVersion(five, stream, key)::write))
                .isEqualTo("03" + part + "0173" + id);
        assertThat(hex(new Question.FindEvent(parts, new EventId(3, 4))::write))
                .isEqualTo("04" + id + "01" + part);
        assertThat(hex(new Question.FindStream(parts, stream)::write))
                .isEqualTo("05" + "0173" + "01" + part);
        assertThat(hex(out -> Answer.writeNotHere(out, "why"))).isEqualTo("02" + "03776879");
        assertThat(hex(new PartitionMetadata(7, 3, 300, 2, 6, 5, List.of(3, 0))::write))
                .isEqualTo("07" + "03" + "ac02" + "020605" + "020300");
    }

    @Test
    void next_goesThroughAllEvents_withEmptyOnes() {
        MessageWriter out = new MessageWriter(1);
        EventPage.write(new FakeEvent(1, 1, "a", ""), out);
        EventPage.write(new FakeEvent(1, 2, "bc", "x".repeat(1000)), out);

        EventPage page = new EventPage(ByteBuffer.wrap(out.toBytes()));
        assertThat(page.next()).isTrue();
        assertThat(page.hasMore()).isTrue();
        assertThat(FakeEvent.describe(page)).isEqualTo("1/1 a ");
        assertThat(page.next()).isTrue();
        assertThat(page.hasMore()).isFalse();
        assertThat(FakeEvent.describe(page)).isEqualTo("1/2 bc " + "x".repeat(1000));
        assertThat(page.timestampNanos()).isEqualTo(FakeEvent.TIMESTAMP);
        assertThat(page.nameLengthBytes()).isEqualTo(FakeEvent.NAME.length());
        assertThat(page.next()).isFalse();
    }
}
