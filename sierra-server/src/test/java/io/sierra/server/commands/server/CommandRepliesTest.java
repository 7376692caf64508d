package io.sierra.server.commands.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.server.commands.CommandMetadataReplies;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.testing.RespReply;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the RESP types in COMMAND replies. redis-cli aborts if they differ from Redis's. */
class CommandRepliesTest {
    private static final Set<String> ARGUMENT_TYPES =
            Set.of(
                    "string",
                    "integer",
                    "double",
                    "key",
                    "pattern",
                    "unix-time",
                    "pure-token",
                    "oneof",
                    "block");
    private static final Set<String> ARGUMENT_FLAGS =
            Set.of("optional", "multiple", "multiple_token");

    private final CommandTable table = CommandTable.load();
    private final CommandMetadataReplies replies = new CommandMetadataReplies(table);

    @ParameterizedTest
    @EnumSource
    void docs_useTheRespTypesThatRedisCliRequires(RespVersion version) {
        RespReply docs = replyOf(writer -> replies.writeDocs(List.of(), writer), version);

        assertThat(docs.map()).hasSize(table.all().size());
        assertCommands(docs, version);
    }

    @Test
    void docs_forEappend_listItsOptions() {
        RespReply docs =
                replyOf(writer -> replies.writeDocs(List.of("EAppend"), writer), RespVersion.RESP3);
        RespReply append = Objects.requireNonNull(docs.map().get("eappend"));
        RespReply arguments = Objects.requireNonNull(append.map().get("arguments"));

        assertThat(arguments.elements())
                .map(argument -> argument.map().get("token"))
                .filteredOn(Objects::nonNull)
                .map(RespReply::text)
                .containsExactlyInAnyOrder(
                        "PAYLOAD",
                        "METADATA",
                        "EXPECTED_VERSION",
                        "EVENT_ID",
                        "PARTITION_KEY",
                        "TIMESTAMP",
                        "VERBATIM");
    }

    @ParameterizedTest
    @CsvSource({"eappend, 0.1.0", "client|kill, 0.1.0", "etrim, 0.2.0", "xgroup|create, 0.2.0"})
    void docs_nameTheReleaseThatAddedTheCommand(String name, String release) {
        RespReply docs =
                replyOf(writer -> replies.writeDocs(List.of(name), writer), RespVersion.RESP3);

        assertThat(docs.elements().getLast().map())
                .containsEntry("since", new RespReply('$', release, List.of()));
    }

    @Test
    void newCommands_declareTheReleaseThatAddedThem() {
        assertThat(
                        table.all().stream()
                                .filter(command -> table.sinceVersion(command).equals("0.1.0")))
                .as("commands of 0.1.0; a new command needs \"since\" in commands.json")
                .hasSize(62);
    }

    @Test
    void docs_ofUnknownCommand_areEmpty() {
        assertThat(
                        replyOf(
                                writer -> replies.writeDocs(List.of("nosuch"), writer),
                                RespVersion.RESP2))
                .isEqualTo(new RespReply('*', "", List.of()));
        assertThat(
                        replyOf(
                                writer -> replies.writeDocs(List.of("nosuch"), writer),
                                RespVersion.RESP3))
                .isEqualTo(new RespReply('%', "", List.of()));
    }

    @ParameterizedTest
    @EnumSource
    void commandInfo_hasTenElementsOfTheExpectedTypes(RespVersion version) {
        RespReply commands = replyOf(replies::writeAllCommands, version);

        assertThat(commands.elements()).hasSize(table.all().size());
        commands.elements().forEach(command -> assertInfo(command, version));
    }

    @Test
    void info_describesASubcommandAndReturnsNullForAnUnknownCommand() {
        RespReply info =
                replyOf(
                        writer -> replies.writeInfo(List.of("CLIENT|ID", "nosuch"), writer),
                        RespVersion.RESP3);

        assertInfo(info.elements().getFirst(), RespVersion.RESP3);
        assertThat(info.elements().getFirst().elements().getFirst().text()).isEqualTo("client|id");
        assertThat(info.elements().getLast().type()).isEqualTo('_');
    }

    @Test
    void countAndList_agreeWithTheTable() {
        RespReply list = replyOf(replies::writeList, RespVersion.RESP3);

        assertThat(replyOf(replies::writeCount, RespVersion.RESP3))
                .isEqualTo(new RespReply(':', Integer.toString(table.all().size()), List.of()));
        assertThat(list.elements())
                .map(RespReply::text)
                .containsExactlyElementsOf(table.all().stream().map(CommandSpec::name).toList());
    }

    @Test
    void find_ignoresCaseAndResolvesSubcommands() {
        assertThat(Objects.requireNonNull(table.find("eChO")).hasValidArity(2)).isTrue();
        assertThat(Objects.requireNonNull(table.find("echo")).hasValidArity(3)).isFalse();
        assertThat(Objects.requireNonNull(table.find("eappend")).hasValidArity(9)).isTrue();
        assertThat(Objects.requireNonNull(table.find("eappend")).hasValidArity(2)).isFalse();
        assertThat(table.find("client|id")).isNotNull();
        assertThat(table.find("client|nosuch")).isNull();
        assertThat(table.find("nosuch|id")).isNull();
    }

    /** Parses the output of {@code reply}, which must be exactly one frame. */
    private static RespReply replyOf(Consumer<RespWriter> reply, RespVersion version) {
        ByteBuf out = Unpooled.buffer();
        reply.accept(new RespWriter(out, version));
        List<RespReply> frames = RespReply.parseAll(out.toString(StandardCharsets.ISO_8859_1));
        assertThat(frames).hasSize(1);
        return frames.getFirst();
    }

    private static void assertCommands(RespReply commands, RespVersion version) {
        assertMap(commands, version);
        commands.map()
                .forEach((name, docs) -> {
                    assertMap(docs, version);
                    assertDocs(docs.map(), version);
                });
    }

    private static void assertDocs(Map<String, RespReply> docs, RespVersion version) {
        assertThat(docs).containsKeys("summary", "since", "group", "complexity");
        docs.forEach((key, value) -> {
            switch (key) {
                case "arguments" -> assertArguments(value, version);
                case "subcommands" -> assertCommands(value, version);
                default -> {
                    assertThat(value.type()).isEqualTo('$');
                    assertThat(value.text()).as(key).isNotEmpty();
                }
            }
        });
    }

    private static void assertArguments(RespReply arguments, RespVersion version) {
        assertThat(arguments.type()).isEqualTo('*');
        for (RespReply argument : arguments.elements()) {
            assertMap(argument, version);
            Map<String, RespReply> entries = argument.map();
            assertThat(entries).containsKeys("name", "type");
            entries.forEach((key, value) -> {
                switch (key) {
                    case "arguments" -> assertArguments(value, version);
                    case "flags" -> assertFlags(value, version);
                    case "type" -> assertThat(value.text()).isIn(ARGUMENT_TYPES);
                    default -> assertThat(value.type()).as(key).isEqualTo('$');
                }
            });
        }
    }

    private static void assertFlags(RespReply flags, RespVersion version) {
        assertThat(flags.type()).isEqualTo(version == RespVersion.RESP3 ? '~' : '*');
        assertThat(flags.elements())
                .isNotEmpty()
                .allSatisfy(flag -> assertThat(flag.type()).isEqualTo('+'))
                .allSatisfy(flag -> assertThat(flag.text()).isIn(ARGUMENT_FLAGS));
    }

    private static void assertMap(RespReply map, RespVersion version) {
        assertThat(map.type()).isEqualTo(version == RespVersion.RESP3 ? '%' : '*');
        assertThat(map.map()).as("distinct keys").hasSize(map.elements().size() / 2);
        for (int i = 0; i < map.elements().size(); i += 2) {
            assertThat(map.elements().get(i).type()).isEqualTo('$');
        }
    }

    private static void assertInfo(RespReply command, RespVersion version) {
        String set = version == RespVersion.RESP3 ? "~" : "*";
        StringBuilder kinds = new StringBuilder();
        command.elements().forEach(child -> kinds.append(child.type()));

        assertThat(kinds).hasToString("$:" + set + ":::" + set + set + set + "*");
        for (int index : new int[] {2, 6}) {
            assertThat(command.elements().get(index).elements())
                    .allSatisfy(word -> assertThat(word.type()).isEqualTo('+'));
        }
        command.elements().getLast().elements().forEach(sub -> assertInfo(sub, version));
    }
}
