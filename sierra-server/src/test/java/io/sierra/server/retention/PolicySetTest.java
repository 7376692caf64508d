package io.sierra.server.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PolicySetTest {
    private static final RetentionPolicy ORDERS =
            new RetentionPolicy("order-*", RetentionPolicy.Keep.DAYS, 30);
    private static final RetentionPolicy EXCEPTION =
            new RetentionPolicy("order-1", RetentionPolicy.Keep.FOREVER, 0);
    private static final PolicySet POLICIES = new PolicySet(List.of(ORDERS, EXCEPTION));

    @Test
    void snapshotStream_inheritsPolicyOfBaseStream() {
        assertThat(POLICIES.of(StreamId.of("order-1~"))).isEqualTo(EXCEPTION);
        assertThat(POLICIES.of(StreamId.of("order-2~"))).isEqualTo(ORDERS);
        assertThat(POLICIES.of(StreamId.of("order-1~a"))).isEqualTo(ORDERS);
        assertThat(POLICIES.within(ORDERS)).containsExactlyInAnyOrder("order-1", "order-1~");
    }

    @ParameterizedTest
    @ValueSource(strings = {"order-1~", "order-1~*"})
    void policyOnSnapshotStream_overridesInheritedPolicy(String pattern) {
        RetentionPolicy own = new RetentionPolicy(pattern, RetentionPolicy.Keep.DAYS, 1);
        PolicySet policies = POLICIES.with(own);

        assertThat(policies.of(StreamId.of("order-1~"))).isEqualTo(own);
        assertThat(policies.within(own)).doesNotContain("order-1~");
        assertThat(policies.within(ORDERS)).contains(pattern).doesNotHaveDuplicates();
    }

    @Test
    void inheritedExactPolicy_overridesPrefixPolicyOfSameName() {
        RetentionPolicy prefix = new RetentionPolicy("order-1*", RetentionPolicy.Keep.DAYS, 1);
        PolicySet policies = POLICIES.with(prefix);

        assertThat(policies.of(StreamId.of("order-1~"))).isEqualTo(EXCEPTION);
        assertThat(policies.within(prefix)).containsExactlyInAnyOrder("order-1", "order-1~");
    }

    @Test
    void streamIdOfMaximumLength_hasNoSnapshotStream() {
        String name = "order-" + "x".repeat(StreamId.MAX_LENGTH_BYTES - "order-".length());
        PolicySet policies =
                new PolicySet(
                        List.of(
                                ORDERS,
                                new RetentionPolicy(name, RetentionPolicy.Keep.FOREVER, 0)));

        assertThat(policies.within(ORDERS)).containsExactly(name);
    }
}
