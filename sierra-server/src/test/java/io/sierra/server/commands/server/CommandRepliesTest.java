package io.sierra.server.commands.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.commands.internal.CommandReplies;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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
    private final CommandReplies replies = new CommandReplies(table);

    @ParameterizedTest
    @EnumSource
    void docs_useTheRespTypesThatRedisCliRequires(RespVersion version) {
        ParsedRespReply docs =
                ParsedRespReply.of(writer -> replies.docs(List.of(), writer), version);

        assertThat(docs.entries()).hasSize(table.all().size());
        assertCommands(docs, version);
    }

    @Test
    void docs_forEappend_listItsOptions() {
        ParsedRespReply docs =
                ParsedRespReply.of(
                        writer -> replies.docs(List.of("EAppend"), writer), RespVersion.RESP3);
        ParsedRespReply append = Objects.requireNonNull(docs.entries().get("eappend"));
        ParsedRespReply arguments = Objects.requireNonNull(append.entries().get("arguments"));

        assertThat(arguments.children())
                .map(argument -> argument.entries().get("token"))
                .filteredOn(Objects::nonNull)
                .map(ParsedRespReply::text)
                .containsExactlyInAnyOrder(
                        "PAYLOAD",
                        "METADATA",
                        "EXPECTED_VERSION",
                        "EVENT_ID",
                        "PARTITION_KEY",
                        "TIMESTAMP");
    }

    @ParameterizedTest
    @CsvSource({"eappend, 0.1.0", "client|kill, 0.1.0", "etrim, 0.2.0", "xgroup|create, 0.2.0"})
    void docs_nameTheReleaseThatAddedTheCommand(String name, String release) {
        ParsedRespReply docs =
                ParsedRespReply.of(
                        writer -> replies.docs(List.of(name), writer), RespVersion.RESP3);

        assertThat(docs.children().getLast().entries())
                .containsEntry("since", new ParsedRespReply('$', release, List.of()));
    }

    @Test
    void newCommands_declareTheReleaseThatAddedThem() {
        assertThat(table.all().stream().filter(command -> table.since(command).equals("0.1.0")))
                .as("commands of 0.1.0; a new command needs \"since\" in commands.json")
                .hasSize(64);
    }

    @Test
    void docs_ofUnknownCommand_areEmpty() {
        assertThat(
                        ParsedRespReply.of(
                                writer -> replies.docs(List.of("nosuch"), writer),
                                RespVersion.RESP2))
                .isEqualTo(new ParsedRespReply('*', "", List.of()));
        assertThat(
                        ParsedRespReply.of(
                                writer -> replies.docs(List.of("nosuch"), writer),
                                RespVersion.RESP3))
                .isEqualTo(new ParsedRespReply('%', "", List.of()));
    }

    @ParameterizedTest
    @EnumSource
    void commandInfo_hasTenElementsOfTheExpectedTypes(RespVersion version) {
        ParsedRespReply commands = ParsedRespReply.of(replies::commands, version);

        assertThat(commands.children()).hasSize(table.all().size());
        commands.children().forEach(command -> assertInfo(command, version));
    }

    @Test
    void info_describesASubcommandAndReturnsNullForAnUnknownCommand() {
        ParsedRespReply info =
                ParsedRespReply.of(
                        writer -> replies.info(List.of("CLIENT|ID", "nosuch"), writer),
                        RespVersion.RESP3);

        assertInfo(info.children().getFirst(), RespVersion.RESP3);
        assertThat(info.children().getFirst().children().getFirst().text()).isEqualTo("client|id");
        assertThat(info.children().getLast().kind()).isEqualTo('_');
    }

    @Test
    void countAndList_agreeWithTheTable() {
        ParsedRespReply list = ParsedRespReply.of(replies::list, RespVersion.RESP3);

        assertThat(ParsedRespReply.of(replies::count, RespVersion.RESP3))
                .isEqualTo(
                        new ParsedRespReply(':', Integer.toString(table.all().size()), List.of()));
        assertThat(list.children())
                .map(ParsedRespReply::text)
                .containsExactlyElementsOf(table.all().stream().map(CommandSpec::name).toList());
    }

    @Test
    void find_ignoresCaseAndResolvesSubcommands() {
        assertThat(Objects.requireNonNull(table.find("eChO")).acceptsCount(2)).isTrue();
        assertThat(Objects.requireNonNull(table.find("echo")).acceptsCount(3)).isFalse();
        assertThat(Objects.requireNonNull(table.find("eappend")).acceptsCount(9)).isTrue();
        assertThat(Objects.requireNonNull(table.find("eappend")).acceptsCount(2)).isFalse();
        assertThat(table.find("client|id")).isNotNull();
        assertThat(table.find("client|nosuch")).isNull();
        assertThat(table.find("nosuch|id")).isNull();
    }

    private static void assertCommands(ParsedRespReply commands, RespVersion version) {
        assertMap(commands, version);
        commands.entries()
                .forEach((name, docs) -> {
                    assertMap(docs, version);
                    assertDocs(docs.entries(), version);
                });
    }

    private static void assertDocs(Map<String, ParsedRespReply> docs, RespVersion version) {
        assertThat(docs).containsKeys("summary", "since", "group", "complexity");
        docs.forEach((key, value) -> {
            switch (key) {
                case "arguments" -> assertArguments(value, version);
                case "subcommands" -> assertCommands(value, version);
                default -> {
                    assertThat(value.kind()).isEqualTo('$');
                    assertThat(value.text()).as(key).isNotEmpty();
                }
            }
        });
    }

    private static void assertArguments(ParsedRespReply arguments, RespVersion version) {
        assertThat(arguments.kind()).isEqualTo('*');
        for (ParsedRespReply argument : arguments.children()) {
            assertMap(argument, version);
            Map<String, ParsedRespReply> entries = argument.entries();
            assertThat(entries).containsKeys("name", "type");
            entries.forEach((key, value) -> {
                switch (key) {
                    case "arguments" -> assertArguments(value, version);
                    case "flags" -> assertFlags(value, version);
                    case "type" -> assertThat(value.text()).isIn(ARGUMENT_TYPES);
                    default -> assertThat(value.kind()).as(key).isEqualTo('$');
                }
            });
        }
    }

    private static void assertFlags(ParsedRespReply flags, RespVersion version) {
        assertThat(flags.kind()).isEqualTo(version == RespVersion.RESP3 ? '~' : '*');
        assertThat(flags.children())
                .isNotEmpty()
                .allSatisfy(flag -> assertThat(flag.kind()).isEqualTo('+'))
                .allSatisfy(flag -> assertThat(flag.text()).isIn(ARGUMENT_FLAGS));
    }

    private static void assertMap(ParsedRespReply map, RespVersion version) {
        assertThat(map.kind()).isEqualTo(version == RespVersion.RESP3 ? '%' : '*');
        for (int i = 0; i < map.children().size(); i += 2) {
            assertThat(map.children().get(i).kind()).isEqualTo('$');
        }
    }

    private static void assertInfo(ParsedRespReply command, RespVersion version) {
        String set = version == RespVersion.RESP3 ? "~" : "*";
        StringBuilder kinds = new StringBuilder();
        command.children().forEach(child -> kinds.append(child.kind()));

        assertThat(kinds).hasToString("$:" + set + ":::" + set + set + set + "*");
        for (int index : new int[] {2, 6}) {
            assertThat(command.children().get(index).children())
                    .allSatisfy(word -> assertThat(word.kind()).isEqualTo('+'));
        }
        command.children().getLast().children().forEach(sub -> assertInfo(sub, version));
    }
}
