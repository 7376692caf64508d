package io.sierra.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.sierra.cluster.transport.MessageKinds;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@IntegrationTest
final class AppendCodecTest {
    private static final PartitionKey KEY = new PartitionKey(-1, 0x8000_0000_0000_0001L);
    private static final EventId ID = new EventId(Long.MIN_VALUE, Long.MAX_VALUE);
    private static final StreamId STREAM = StreamId.of("käse-1");

    static List<Failure> failures() {
        return List.of(
                new Failure.InvalidArgument("line 1\nzwölf € 😀"),
                new Failure.WrongExpectedVersion(
                        STREAM, KEY, new ExpectedVersion.Exactly(-1), CurrentVersion.EMPTY),
                new Failure.WrongExpectedVersion(
                        STREAM, KEY, new ExpectedVersion.Empty(), new CurrentVersion(1L << 40)),
                new Failure.EventIdConflict(ID, STREAM, 300),
                new Failure.PartitionKeyConflict(KEY, new PartitionKey(1, 2)),
                new Failure.TransactionTooLarge(1L << 33, 1 << 28),
                new Failure.DiskFull(127),
                new Failure.AllocationFailed(3, "quota"),
                new Failure.IndexingFailed(65_534, ""),
                new Failure.MemoryFull(128, Long.MAX_VALUE),
                new Failure.MailboxFull(4),
                new Failure.NoSuchPartition(65_535, 1024),
                new Failure.PartitionFailed(5, "checksum"),
                new Failure.PartitionLoading(6, 99),
                new Failure.ListIncomplete(6, 12),
                new Failure.WriteFailed(7, "I/O error"),
                new Failure.WriteDelayed(8),
                new Failure.PartitionUnreachable(6),
                new Failure.NoMajority(),
                new Failure.UnconfirmedUsers(),
                new Failure.AwaitingReplicas(7),
                new Failure.Sealed(),
                new Failure.NoLeader(9),
                new Failure.OutcomeUnknown(10),
                new Failure.ReadFailed("gone"),
                new Failure.NoSuchSubscription(),
                new Failure.TooManySubscriptions(100_000),
                new Failure.ShuttingDown());
    }

    @ParameterizedTest
    @MethodSource("failures")
    void rejection_roundTrips(Failure failure) {
        AppendResult result = new AppendResult.Refused(failure);
        assertThat(copy(result, AppendResultCodec::write, AppendResultCodec::read))
                .isEqualTo(result);
    }

    @Test
    void testData_coversEveryFailureType() {
        assertThat(failures().stream().<Class<?>>map(Failure::getClass).distinct())
                .as("every failure that there is")
                .containsExactlyInAnyOrder(Failure.class.getPermittedSubclasses());
    }

    @Test
    void appendedResult_roundTrips() {
        AppendResult result =
                new AppendResult.Appended(
                        KEY,
                        1023,
                        Long.MAX_VALUE - 1,
                        List.of(
                                new AppendedEvent(ID, STREAM, 0, 0),
                                new AppendedEvent(ID, StreamId.of("b"), 1L << 62, 1L << 47)));
        assertThat(copy(result, AppendResultCodec::write, AppendResultCodec::read))
                .isEqualTo(result);
    }

    static List<Command.Write> commands() {
        byte[] everyByte = new byte[70_000];
        for (int i = 0; i < everyByte.length; i++) {
            everyByte[i] = (byte) i;
        }
        NewEvent full = event(ID, new ExpectedVersion.Exactly(-2), 1L << 47, everyByte);
        return List.of(
                new Command.Append(KEY, full),
                new Command.Append(KEY, event(null, new ExpectedVersion.Any(), -1, new byte[0])),
                new Command.AppendMany(
                        KEY,
                        List.of(
                                full,
                                event(ID, new ExpectedVersion.Exists(), 0, new byte[] {0}),
                                event(
                                        null,
                                        new ExpectedVersion.Empty(),
                                        Long.MIN_VALUE,
                                        everyByte))),
                new Command.AppendMany(KEY, List.of()),
                new Command.AppendMany(
                        KEY,
                        List.of(full),
                        List.of(
                                new StreamCheck(STREAM, new ExpectedVersion.Empty(), 0),
                                new StreamCheck(
                                        StreamId.of("客户"), new ExpectedVersion.Exactly(-2), 1))));
    }

    private static NewEvent event(
            @Nullable EventId id, ExpectedVersion expected, long timestampMillis, byte[] data) {
        byte[] name = Arrays.copyOf(data, Math.min(data.length, 255));
        return new NewEvent(STREAM, name, id, expected, timestampMillis, data, name);
    }

    @ParameterizedTest
    @MethodSource("commands")
    void command_roundTrips(Command.Write command) {
        assertThat(copy(command, ForwardedAppendCodec::write, ForwardedAppendCodec::read))
                .usingRecursiveComparison()
                .withEqualsForType(Arrays::equals, byte[].class)
                .isEqualTo(command);
    }

    private static <T> T copy(
            T value, BiConsumer<T, MessageWriter> write, Function<MessageReader, T> read) {
        MessageWriter out = new MessageWriter(1);
        write.accept(value, out);
        MessageReader in = new MessageReader(out.toBytes());
        T copy = read.apply(in);
        assertThat(in.hasMore()).isFalse();
        return copy;
    }

    /** Releases are mixed during an upgrade, so this encoding must stay readable. */
    @Test
    void append_matchesGoldenBytes() {
        byte[] name = "N".getBytes(StandardCharsets.UTF_8);
        NewEvent event =
                new NewEvent(
                        StreamId.of("s"),
                        name,
                        new EventId(1, 2),
                        new ExpectedVersion.Exactly(300),
                        5,
                        new byte[] {6, 7},
                        new byte[0]);
        Command.Write command = new Command.Append(new PartitionKey(3, 4), event);
        String bytes =
                String.join(
                        "",
                        "01" + "0800000000000000" + "09" + "0a", // message
                        "01" + "0300000000000000" + "0400000000000000", // command
                        "0173" + "014e" + "01" + "0100000000000000" + "0200000000000000",
                        "03ac02" + "0500000000000000" + "020607" + "00");
        assertThat(HexFormat.of().formatHex(append(command, false))).isEqualTo(bytes);
        assertThat(HexFormat.of().formatHex(append(command, true))).isEqualTo(bytes + "01");
        for (boolean reportsIdConflictLast : new boolean[] {false, true}) {
            assertThat(AppendForwardingMessage.read(append(command, reportsIdConflictLast)))
                    .extracting("reportsIdConflictLast")
                    .isEqualTo(reportsIdConflictLast);
        }
    }

    private static byte[] append(Command.Write command, boolean reportsIdConflictLast) {
        return new AppendForwardingMessage.Append(8, 9, 10, command, reportsIdConflictLast)
                .toBytes();
    }

    @Test
    void answers_matchGoldenBytes() {
        AppendResult appended =
                new AppendResult.Appended(
                        new PartitionKey(3, 4),
                        5,
                        300,
                        List.of(new AppendedEvent(new EventId(1, 2), StreamId.of("s"), 6, 7)));
        AppendResult rejected = new AppendResult.Refused(new Failure.MailboxFull(4));
        MessageWriter out = new MessageWriter(1).writeTypeCode(MessageKinds.APPEND_ANSWERS);
        new AppendForwardingMessage.Response(5, 8, 9, 10, appended).write(out);
        new AppendForwardingMessage.Response(5, 8, 11, 0, rejected).write(out);

        assertThat(HexFormat.of().formatHex(out.toBytes()))
                .isEqualTo(
                        String.join(
                                "",
                                "02" + "05" + "0800000000000000" + "09" + "0a",
                                "01" + "0300000000000000" + "0400000000000000" + "05" + "ac02",
                                "01" + "0100000000000000" + "0200000000000000" + "0173" + "06",
                                "0700000000000000", // timestamp
                                "05" + "0800000000000000" + "0b" + "00" + "02" + "0a04"));
    }

    /** A new failure needs a new code, and may be sent only to nodes that know that code. */
    @Test
    void failures_keepTheirWireCodes() {
        assertThat(
                        failures().stream()
                                .map(failure -> {
                                    MessageWriter out = new MessageWriter(1);
                                    FailureCodec.write(failure, out);
                                    return (int) out.toBytes()[0];
                                }))
                .containsExactly(
                        1, 2, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 23, 14, 15, 22, 24, 25, 26,
                        27, 16, 17, 18, 19, 20, 21);
    }

    @Test
    void read_malformedMessage_throws() {
        byte[] message = append(commands().getFirst(), false);
        for (byte[] wrong :
                List.of(
                        new byte[0],
                        new byte[] {77},
                        Arrays.copyOf(message, 5),
                        Arrays.copyOf(message, 60),
                        Arrays.copyOf(message, message.length - 1))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> AppendForwardingMessage.read(wrong));
        }
    }
}
