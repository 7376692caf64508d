package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.remote.ReadRequest.StreamProperty;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.segment.LostEventRange;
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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the encoding of remote read requests, their responses, and partition metadata. */
final class ReadRequestTest {
    private static final StreamId STREAM = StreamId.of("order-ä");
    private static final ReadRequest.PartitionBound PART =
            new ReadRequest.PartitionBound(5, 1L << 40);

    private static Stream<ReadRequest> requests() {
        List<ReadRequest.PartitionBound> parts =
                List.of(PART, new ReadRequest.PartitionBound(70, 0));
        ScanRange search = new ScanRange(1, 9, true, new EventSelection(3, 4).containing("客户"));
        return Stream.of(
                new ReadRequest.StreamEvents(
                        PART, STREAM, STREAM.defaultPartitionKey(), new ScanRange(1, 9, true), 5),
                new ReadRequest.PartitionEvents(
                        PART, new ScanRange(0, Long.MAX_VALUE, false, new EventSelection(3, 4)), 0),
                new ReadRequest.StreamEvents(PART, STREAM, STREAM.defaultPartitionKey(), search, 5),
                new ReadRequest.PartitionEvents(PART, search, 5),
                new ReadRequest.StreamLookup(
                        StreamProperty.LAST_VERSION, PART, STREAM, STREAM.defaultPartitionKey()),
                new ReadRequest.FindEvent(parts, new EventId(-1, 2)),
                new ReadRequest.FindStream(parts, STREAM),
                new ReadRequest.ListStreams(
                        parts, new StreamNameRange(new byte[] {1}, STREAM.utf8()), 1_000),
                new ReadRequest.CountEvents(parts, EventGrouping.DAY));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void request_roundTrips(ReadRequest request) {
        MessageWriter out = new MessageWriter(1);
        request.write(out);

        assertThat(ReadRequest.read(new MessageReader(out.toBytes()))).isEqualTo(request);
    }

    @Test
    void requestWithEventNameFilter_roundTrips() {
        byte[] name = {65, 66};
        EventSelection selection = new EventSelection(3, 4, List.of(name, new byte[0]));
        MessageWriter out = new MessageWriter(1);
        new ReadRequest.PartitionEvents(PART, new ScanRange(5, 6, true, selection), 7).write(out);

        ReadRequest.PartitionEvents read =
                (ReadRequest.PartitionEvents) ReadRequest.read(new MessageReader(out.toBytes()));
        assertThat(read.range().selection().names()).containsExactly(name, new byte[0]);
        assertThat(read.count()).isEqualTo(7);
    }

    @Test
    void lossTime_roundTrips_andIsUnknownInTheAnswersOfProtocol14() {
        ExpiredRange unknown = new ExpiredRange(8, 7, List.of());
        ExpiredRange known = new ExpiredRange(8, 7, List.of(), /* lostMillis= */ 1_234);
        MessageWriter current = new MessageWriter(1);
        ExpiredRangeCodec.writeWithLossTime(known, current);
        MessageWriter old = new MessageWriter(1);
        ExpiredRangeCodec.write(unknown, old);
        byte[] withoutLoss = old.toBytes();
        ExpiredRangeCodec.writeLoss(new LostEventRange(7, 8, List.of()), old);

        assertThat(ExpiredRangeCodec.readWithLossTime(new MessageReader(current.toBytes())))
                .isEqualTo(known);
        assertThat(ExpiredRangeCodec.readWithLossTime(new MessageReader(withoutLoss)))
                .isEqualTo(unknown);
        assertThat(ExpiredRangeCodec.readWithLossTime(new MessageReader(old.toBytes())))
                .isEqualTo(unknown);
    }

    @Test
    void streamPage_roundTrips() {
        List<ListedStream> streams =
                List.of(
                        new ListedStream(STREAM, STREAM.defaultPartitionKey(), 65_535, 0, -1),
                        new ListedStream(StreamId.of("z"), STREAM.defaultPartitionKey(), 0, 7, 8));
        for (Optional<StreamId> end : List.of(Optional.<StreamId>empty(), Optional.of(STREAM))) {
            StreamListPage page = new StreamListPage(streams, end);
            MessageWriter out = new MessageWriter(1);
            StreamPageCodec.write(page, out);

            assertThat(StreamPageCodec.read(new MessageReader(out.toBytes()))).isEqualTo(page);
        }
    }

    @Test
    void eventCounts_roundTrip() {
        EventCounts counts =
                new EventCounts(2, 1L << 40, new TreeMap<>(Map.of("", 1L, "Gel\u00f6scht", 5L)));
        MessageWriter out = new MessageWriter(1);
        EventCountsCodec.write(counts, out);

        assertThat(EventCountsCodec.read(new MessageReader(out.toBytes()))).isEqualTo(counts);
    }

    @Test
    void partitionMetadata_roundTrips() {
        PartitionMetadata metadata =
                new PartitionMetadata(7, 3, 4099, 2, 1000, 900, List.of(3, 0, 4));
        MessageWriter out = new MessageWriter(1);
        metadata.write(out);

        assertThat(PartitionMetadata.read(new MessageReader(out.toBytes()))).isEqualTo(metadata);
    }

    @Test
    void responses_roundTrip() {
        MessageWriter found = new MessageWriter(1).writeTypeCode(ReadResponse.FOUND);
        EventPage.write(new FakeEvent(1, 2, "s", "payload"), found);
        ReadResponse.finishFoundResponse(found, -1);
        MessageWriter unavailable =
                new MessageWriter(1).writeTypeCode(ReadResponse.UNAVAILABLE).writeString("why");

        assertThat(ReadResponse.read(new MessageReader(unavailable.toBytes())))
                .isEqualTo(new ReadResponse.Unavailable("why"));
        ReadResponse.Found read =
                (ReadResponse.Found) ReadResponse.read(new MessageReader(found.toBytes()));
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

    /** The bytes of the first release with clusters, which mixed clusters still exchange. */
    @Test
    void requestsAndResponses_matchGoldenBytes() {
        StreamId stream = StreamId.of("s");
        PartitionKey key = new PartitionKey(3, 4);
        String id = "0300000000000000" + "0400000000000000";
        String part = "05" + "ac02";
        ReadRequest.PartitionBound five = new ReadRequest.PartitionBound(5, 300);
        List<ReadRequest.PartitionBound> parts = List.of(five);

        assertThat(
                        hex(
                                new ReadRequest.StreamLookup(
                                                StreamProperty.LAST_VERSION, five, stream, key)
                                        ::write))
                .isEqualTo("03" + part + "0173" + id);
        assertThat(hex(new ReadRequest.FindEvent(parts, new EventId(3, 4))::write))
                .isEqualTo("04" + id + "01" + part);
        assertThat(hex(new ReadRequest.FindStream(parts, stream)::write))
                .isEqualTo("05" + "0173" + "01" + part);
        assertThat(HexFormat.of().formatHex(ReadResponse.unavailable(1, "why").toBytes()))
                .isEqualTo("3e" + "0100000000000000" + "02" + "03776879");
        assertThat(hex(new PartitionMetadata(7, 3, 300, 2, 6, 5, List.of(3, 0))::write))
                .isEqualTo("07" + "03" + "ac02" + "020605" + "020300");
    }

    @ParameterizedTest
    @CsvSource({"LAST_VERSION, 03", "GENERATION_START, 18", "TRIM_HISTORY, 1a"})
    void streamLookup_hasTheReleasedCode(StreamProperty property, String code) {
        ReadRequest request =
                new ReadRequest.StreamLookup(
                        property,
                        new ReadRequest.PartitionBound(5, 300),
                        StreamId.of("s"),
                        new PartitionKey(3, 4));
        String bytes = code + "05ac02" + "0173" + "0300000000000000" + "0400000000000000";

        assertThat(hex(request::write)).isEqualTo(bytes);
        assertThat(ReadRequest.read(new MessageReader(HexFormat.of().parseHex(bytes))))
                .isEqualTo(request);
    }

    @Test
    void eventPage_iteratesOverAllEvents_includingEmptyPayloads() {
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
