package io.sierra.protocol.id;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class PartitionKeyRuleTest {
    /** The expected keys were computed independently, because clients derive the same keys. */
    @ParameterizedTest
    @CsvSource({
        "{order-1}, ed389b27-52a3-5d70-9099-7a11547b8e8c",
        "{order-1}:payment, ed389b27-52a3-5d70-9099-7a11547b8e8c",
        "payments-of-{order-1}-{order-2}, ed389b27-52a3-5d70-9099-7a11547b8e8c",
        "{größe}:ä, 4d3f956e-fe8b-5c8c-9c93-c13d3cf73320",
        "订单{客户}, 41cfd689-c3b6-564d-b9d2-f39ff8d4d5a2",
        "{{order-1}}, f4cd1627-d3f0-585d-ad2a-ac2952f1f6e6"
    })
    void keyOf_streamIdWithTag_isDerivedFromTheTag(String name, UUID key) {
        StreamId stream = StreamId.of(name);
        PartitionKey ofTag = PartitionKey.of(key);

        assertThat(PartitionKeyRule.TAG.keyOf(stream)).isEqualTo(ofTag);
        assertThat(PartitionKeyRule.TAG.problemWith(stream, ofTag)).isNull();
        assertThat(PartitionKeyRule.TAG.problemWith(stream, stream.defaultPartitionKey()))
                .isEqualTo(
                        "partition key of stream %s must be %s, the key of its tag, but got %s; omit the partition key, or in EMAPPEND pass the tag that all streams share"
                                .formatted(name, key, stream.defaultPartitionKey()));
        assertThat(PartitionKeyRule.UNKNOWN.isKnownFor(stream)).isFalse();

        assertThat(PartitionKeyRule.NAME.keyOf(stream)).isEqualTo(stream.defaultPartitionKey());
        assertThat(PartitionKeyRule.NAME.problemWith(stream, ofTag)).isNull();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "order-1",
                "größe",
                "客户",
                "{}",
                "{}{order-1}",
                "{order-1",
                "order-1}",
                "}order-1{",
                "{",
                "}",
                "｛order-1｝",
                "(order-1)"
            })
    void keyOf_streamIdWithoutTag_isDerivedFromTheWholeId(String name) {
        StreamId stream = StreamId.of(name);

        assertThat(PartitionKeyRule.TAG.keyOf(stream)).isSameAs(stream.defaultPartitionKey());
        assertThat(PartitionKeyRule.TAG.problemWith(stream, new PartitionKey(1, 2))).isNull();
        assertThat(PartitionKeyRule.UNKNOWN.isKnownFor(stream)).isTrue();
    }
}
