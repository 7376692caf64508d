package io.sierra.server.commands.subscriptions;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.push.ChannelOptions;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ChannelPatternTest {
    @Test
    void streamPattern_subscribesToAllPartitions() {
        ChannelPattern.Streams streams =
                (ChannelPattern.Streams) parse("sierra:stream:order-?*?from=0&window=9");

        assertThat(streams.ids().matches("order-1")).isTrue();
        assertThat(streams.ids().matches("order-")).isFalse();
        assertThat(streams.command()).isEqualTo(everything(new Start.At(0), 9));
    }

    @Test
    void partitionPattern_selectsMatchingPartitionIds() {
        ChannelPattern.Partitions partitions =
                (ChannelPattern.Partitions) parse("sierra:partition:1*?window=3");

        assertThat(partitions.toSubscribeCommand(12))
                .contains(
                        new SubscribePartitions(
                                new PartitionSet.Some(
                                        List.of(
                                                new PartitionSelector.ById(1),
                                                new PartitionSelector.ById(10),
                                                new PartitionSelector.ById(11))),
                                Map.of(),
                                new Start.Latest(),
                                3,
                                ChannelOptions.JSON));
        assertThat(partitions.toSubscribeCommand(1)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"*", "sierra:*", "sierra:all", "sierra:a??", "[st]ierra:al[a-l]"})
    void patternMatchingSierraAll_selectsAllEvents(String pattern) {
        assertThat(parse(pattern))
                .isEqualTo(
                        new ChannelPattern.Everything(
                                everything(new Start.Latest(), Long.MAX_VALUE)));
        assertThat(parse(pattern + "?from=5"))
                .isEqualTo(
                        new ChannelPattern.Everything(everything(new Start.At(5), Long.MAX_VALUE)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "news.*", "s*x", "__key*", "x*?from=x", "sierra:news:*", "sierra:s*"})
    void unrelatedPattern_isAcceptedWithoutEvents(String pattern) {
        assertThat(parse(pattern)).isEqualTo(new ChannelPattern.Silent());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "*?from=x | expected number or latest after from=, but got 'x'",
                "sierra:stream:*?pk=x | expected partition key after pk=, but got 'x'",
                "sierra:stream:*?pk=550e8400-e29b-41d4-a716-446655440000"
                        + " | pk= is not allowed in a pattern",
                "sierra:partition:*?window=x | expected number after window=, but got 'x'",
                "sierra:strem:* | did you mean sierra:stream:<stream id>?",
                "sierra:alls | did you mean sierra:all?",
                "sierra:stream:*?form=0 | did you mean from= instead of 'form=0'? If this text is"
                        + " part of the stream id, append ?from=latest",
                "sierra:*?form=0 | did you mean from= instead of 'form=0'? If this text is part of"
                        + " the stream id, append ?from=latest"
            })
    void invalidPatterns_areRejected(String pattern, String problem) {
        ChannelPattern parsed = parse(pattern);

        assertThat(parsed).isInstanceOf(ChannelPattern.Rejected.class);
        assertThat(((ChannelPattern.Rejected) parsed).failure())
                .isEqualTo(new Failure.InvalidArgument("channel '" + pattern + "': " + problem));
    }

    private static SubscribePartitions everything(Start from, long window) {
        return new SubscribePartitions(
                new PartitionSet.All(), Map.of(), from, window, ChannelOptions.JSON);
    }

    private static ChannelPattern parse(String pattern) {
        return ChannelPattern.parse(pattern.getBytes(StandardCharsets.UTF_8));
    }
}
