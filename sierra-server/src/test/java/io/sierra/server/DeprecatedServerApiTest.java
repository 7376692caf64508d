package io.sierra.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.access.Access;
import io.sierra.server.access.AccessOptions;
import io.sierra.server.access.CommandCatalog;
import io.sierra.server.access.SeenEvents;
import io.sierra.server.access.User;
import io.sierra.server.cli.transfer.RespReader;
import io.sierra.server.cli.transfer.RespValue;
import io.sierra.server.command.ChannelName;
import io.sierra.server.command.ChannelPattern;
import io.sierra.server.command.CommandReplies;
import io.sierra.server.command.CommandSpec;
import io.sierra.server.command.CommandTable;
import io.sierra.server.command.GlobPattern;
import io.sierra.server.command.Utf8;
import io.sierra.server.config.Host;
import io.sierra.server.config.Settings;
import io.sierra.server.config.SettingsLoader;
import io.sierra.server.connection.ClientListener;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.info.Contact;
import io.sierra.server.info.InfoReport;
import io.sierra.server.info.NextRestart;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.push.EventChannel;
import io.sierra.server.push.EventMatcher;
import io.sierra.server.push.NativePushFormat;
import io.sierra.server.push.PushFormat;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.server.text.TimeText;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.SyncPolicy;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the forwarders for API of release 0.1.0. */
@SuppressWarnings("deprecation")
final class DeprecatedServerApiTest {
    private static final StreamId STREAM = StreamId.of("s");
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    @TempDir Path directory;

    @Test
    void access_defaultUser_readsAllEvents() throws IOException {
        try (LocalNode node = openNode();
                Access access = Access.open(node, AccessOptions.OPEN, CommandTable.load())) {
            Command.Write append = new Command.Append(STREAM.defaultPartitionKey(), event());
            assertThat(BlockingAppend.to(node, append)).isInstanceOf(AppendResult.Appended.class);
            User user = access.accounts().everybody().user();
            List<Long> seen = new ArrayList<>();

            new SeenEvents(node.reader(), user)
                    .scanPartition(0, 0, 9, 9, 1, event -> seen.add(event.partitionSequence()));

            assertThat(seen).containsExactly(0L);
            assertThat(access.hidden().seenBy(user, append)).isSameAs(append);
        }
    }

    @Test
    void infoReport_countsEvents() throws IOException {
        try (LocalNode node = openNode()) {
            InfoReport report =
                    new InfoReport(
                            ServerFacts.ofStart(() -> 0, 1, "nio"),
                            new ServerMetrics(List.of(), 1),
                            node);

            assertThat(
                            BlockingAppend.to(
                                    node,
                                    new Command.Append(STREAM.defaultPartitionKey(), event())))
                    .isInstanceOf(AppendResult.Appended.class);

            assertThat(report.events()).isEqualTo(1);
        }
    }

    @Test
    void nextRestart_defaultsToPlaintextContacts() {
        List<ClusterStatus> reports = List.of(new ClusterStatusFixture().status());

        assertThat(NextRestart.of(reports, reports, Set.of()))
                .isEqualTo(NextRestart.of(reports, reports, Set.of(), Contact::plain));
    }

    @Test
    void clientListener_servesCommandsUntilItIsClosed() throws IOException {
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try (LocalNode node = openNode();
                Socket socket = new Socket()) {
            socket.setSoTimeout(30_000);
            try (ClientListener listener =
                    ClientListener.start(node, FrontEndOptions.defaultsAt(any))) {
                socket.connect(listener.localAddress());
                socket.getOutputStream().write("HELLO 3\r\nEAPPEND s E\r\n".getBytes(UTF_8));
                RespReader replies = new RespReader(socket.getInputStream());

                assertThat(replies.read().asDictionary().number("proto")).isEqualTo(3);
                assertThat(replies.read().asDictionary().number("stream_version")).isZero();
            }
            socket.getInputStream()
                    .readAllBytes(); // returns once the server has closed the connection
        }
    }

    @Test
    void respReader_convertsAllTypes() throws IOException {
        byte[] bytes = "*4\r\n#t\r\n_\r\n-ERR no\r\n>1\r\n:7\r\n$2\r\nok\r\n".getBytes(UTF_8);
        RespReader reader = new RespReader(new ByteArrayInputStream(bytes));

        assertThat(reader.read())
                .isEqualTo(
                        new RespValue.Array(
                                List.of(
                                        new RespValue.Bool(true),
                                        new RespValue.Null(),
                                        new RespValue.Failed("ERR no"),
                                        new RespValue.Push(List.of(new RespValue.Int(7))))));
        assertThat(reader.read()).hasToString("ok");
    }

    @Test
    void commandTable_describesCommands() {
        CommandTable table = CommandTable.load();
        CommandSpec get = Objects.requireNonNull(table.find("EGET"));

        assertThat(get.acceptsCount(2)).isTrue();
        assertThat(get.acceptsCount(1)).isFalse();
        assertThat(get.withSubcommands()).containsExactly(get);
        assertThat(table.find("unknown")).isNull();
        assertThat(written(new CommandReplies(table)::count))
                .isEqualTo(":" + table.all().size() + "\r\n");
        assertThat(written(out -> CommandReplies.help(get, out))).contains("EGET");
        assertThat(new CommandCatalog(table).inCategory("read")).contains("eget");
    }

    @Test
    void channels_areParsed() {
        assertThat(ChannelName.parse(utf8(ChannelName.STREAM + "s")))
                .isInstanceOf(ChannelName.Events.class);
        assertThat(ChannelName.parse(utf8(ChannelName.STREAM)))
                .isInstanceOf(ChannelName.Refused.class);
        assertThat(ChannelName.parse(utf8("news"))).isEqualTo(new ChannelName.Silent());
        assertThat(ChannelPattern.parse(utf8("sierra:stream:a*")))
                .isInstanceOfSatisfying(
                        ChannelPattern.Streams.class,
                        streams -> assertThat(streams.ids().matches("ab")).isTrue());
        assertThat(ChannelPattern.parse(utf8("sierra:partition:1*")))
                .isInstanceOfSatisfying(
                        ChannelPattern.Partitions.class,
                        partitions -> assertThat(partitions.command(1)).isEmpty());
    }

    @Test
    void pushFormats_writeEvents() throws IOException {
        try (EventStore store = EventStore.open(directory, OPTIONS)) {
            assertThat(store.append(event())).isInstanceOf(AppendResult.Appended.class);
            PushFormat format = PushFormat.ofPattern(utf8("*"), EventChannel.ofStreams());
            List<String> pushes = new ArrayList<>();

            store.scanPartition(
                    0,
                    0,
                    0,
                    1,
                    event ->
                            EventMatcher.of(GlobPattern.of("s*")).matches(event)
                                    && pushes.add(
                                            written(out ->
                                                    format.event(new UUID(0, 1), 0, event, out))));

            assertThat(pushes).singleElement().asString().contains("pmessage", "sierra:stream:s");
        }
        assertThat(
                        written(out ->
                                PushFormat.of(SubscriptionOptions.NONE)
                                        .error(new UUID(0, 1), "stopped", out)))
                .contains("stopped");
        assertThat(written(out -> NativePushFormat.confirmation(new UUID(0, 1), 1, out)))
                .contains("subscribe");
    }

    @Test
    void eventReplies_omitTheLeaderField() throws IOException {
        try (EventStore store = EventStore.open(directory, OPTIONS)) {
            AppendResult.Appended appended = (AppendResult.Appended) store.append(event());
            Command.Write command = new Command.Append(appended.partitionKey(), event());

            assertThat(written(out -> EventReplies.answer(command, appended, out)))
                    .startsWith("%6")
                    .isEqualTo(written(out -> EventReplies.appended(appended, out)));
        }
    }

    @Test
    void settings_shorterConstructorsUseTheDefaults() throws Exception {
        Settings defaults =
                SettingsLoader.load(
                                new Host(Map.of(), directory, directory, "Linux", 2),
                                null,
                                Map.of())
                        .settings();

        Settings settings =
                new Settings(
                        defaults.directory(),
                        defaults.append(),
                        defaults.bucket(),
                        defaults.cache(),
                        defaults.limits(),
                        new Settings.Network(
                                defaults.network().clientAddress(),
                                defaults.network().defaultProtocol()),
                        new Settings.Partition(8),
                        defaults.scrub(),
                        new Settings.Segment(1 << 20),
                        new Settings.Sync(
                                Settings.SyncPolicy.ALWAYS, defaults.sync().intervalMillis()),
                        defaults.threads());

        assertThat(settings)
                .usingRecursiveComparison()
                .comparingOnlyFields(
                        "erase", "group", "logFormat", "network", "slowLog", "stream", "sync")
                .isEqualTo(defaults);
        assertThat(settings.admin().address()).isNull();
        assertThat(settings.partition()).isEqualTo(new Settings.Partition(8, true));
        assertThat(settings.segment()).isEqualTo(new Settings.Segment(1 << 20, true));
        assertThat(settings.logFormat().text()).isEqualTo("text");
        assertThat(Settings.Threads.sharing(8, 3)).isEqualTo(2);
    }

    @Test
    void timeTextAndUtf8_forwardToTheirReplacements() {
        assertThat(TimeText.millisOfTimeOrDate("1970-01-02")).isEqualTo(86_400_000);
        assertThat(Utf8.isValid(new byte[] {'a', -1}, 1)).isTrue();
        assertThat(Utf8.isValid(new byte[] {'a', -1}, 2)).isFalse();
    }

    private LocalNode openNode() throws IOException {
        return LocalNode.open(
                new NodeOptions(
                        directory, OPTIONS, SyncPolicy.ALWAYS, Duration.ofSeconds(1), 1, 1));
    }

    private static String written(Consumer<RespWriter> reply) {
        ByteBuf buffer = Unpooled.buffer();
        try {
            reply.accept(new RespWriter(buffer, RespVersion.RESP3));
            return buffer.toString(UTF_8);
        } finally {
            buffer.release();
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(UTF_8);
    }

    private static NewEvent event() {
        return new NewEvent(
                STREAM,
                new byte[] {'E'},
                null,
                new ExpectedVersion.Any(),
                NewEvent.NOW,
                new byte[0],
                new byte[0]);
    }
}
