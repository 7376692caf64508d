package io.sierra.server.commands;

import static io.sierra.server.commands.Requests.rejection;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.server.commands.push.ChannelName;
import io.sierra.server.resp.CommandRejectedException;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests tags as partition keys, and the quoting of invalid arguments in errors. */
final class ArgumentCursorTest {
    /** The partition key of {@code order-1}. */
    private static final String KEY = "ed389b27-52a3-5d70-9099-7a11547b8e8c";

    private static ArgumentCursor words(String line, PartitionKeyRule rule) {
        return Requests.words(
                line,
                new CommandParserOptions(/* strictVersioning= */ false, Set.of(), () -> rule));
    }

    @Test
    void tag_parsesToThePartitionKeyOfItsStreams() {
        assertThat(Requests.words("EMAPPEND {order-1}").takePartitionKey()).hasToString(KEY);
        assertThat(Requests.words("EAPPEND {order-1}").takePartitionKeyOptionValue())
                .hasToString(KEY);
        assertThat(Requests.words("EPSEQ {order-1}").takePartition())
                .isEqualTo(Requests.words("EPSEQ " + KEY).takePartition());
        assertThat(HashTagParser.replaceTagsWithKeys("1, {order-1},x{a},{$".getBytes(UTF_8)))
                .asString(UTF_8)
                .isEqualTo("1," + KEY + ",x{a},{$");
    }

    @Test
    void uuidInBraces_parsesAsAUuid() {
        assertThat(Requests.words("EMAPPEND {" + KEY + "}").takePartitionKey()).hasToString(KEY);
    }

    @ParameterizedTest
    @ValueSource(strings = {"order-1", "{}", "{a", "{a}:b", "x{a}", "{a}{b}"})
    void malformedTag_isRejectedAsPartitionKey(String word) {
        assertThat(rejection("EMAPPEND " + word + " s E"))
                .isEqualTo(
                        "invalid partition key: expected a UUID"
                                + Requests.ABOUT_KEYS
                                + ", but got '"
                                + word
                                + "'");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EMAPPEND {a} s E",
                "EAPPEND s E PARTITION_KEY {a}",
                "EPSEQ {a}",
                "EPSUB 1,{a}"
            })
    void tag_inAStoreWithoutTagSupport_isRejected(String line) {
        assertThat(rejection(words(line, PartitionKeyRule.NAME)))
                .endsWith("created without tag support");
        ArgumentCursor early = words(line, PartitionKeyRule.UNKNOWN);
        assertThat(
                        catchThrowableOfType(
                                        CommandRejectedException.class, () -> Requests.parse(early))
                                .errorReply())
                .startsWith("TRYAGAIN ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"sierra:stream:s?pk=<key>", "sierra:partition:1,<key>?from=0"})
    void tag_inAChannelName_parsesToItsPartitionKey(String channel) {
        byte[] withTag = channel.replace("<key>", "{order-1}").getBytes(UTF_8);
        assertThat(ChannelName.parse(withTag, PartitionKeyRule.TAG))
                .isInstanceOf(ChannelName.Events.class)
                .isEqualTo(
                        ChannelName.parse(
                                channel.replace("<key>", KEY).getBytes(UTF_8),
                                PartitionKeyRule.TAG));
        assertThat(ChannelName.parse(withTag, PartitionKeyRule.NAME))
                .isInstanceOf(ChannelName.Rejected.class);
    }

    @Test
    void misspeltOption_followedByATag_isRejectedWithAHint() {
        assertThat(rejection("EMAPPEND {a} s E PARTITON_KEY {a}"))
                .startsWith("did you mean PARTITION_KEY");
        assertThat(rejection("ESUB s PARTITON_KEY {a}")).startsWith("did you mean PARTITION_KEY");
    }

    @Test
    void invalidValue_errorQuotesItAndShowsTheExpectedFormat() {
        assertThat(rejection("EAPPEND s E EVENT_ID req-1"))
                .isEqualTo(
                        "unexpected string: expected UUID after EVENT_ID"
                                + Requests.ABOUT_UUIDS
                                + ", but got 'req-1'");
        assertThat(rejection("EGET a\r\nb")).endsWith(", but got 'a  b'");
        assertThat(rejection("EGET " + "客".repeat(100)))
                .endsWith(", but got '" + "客".repeat(21) + "...'");
    }
}
