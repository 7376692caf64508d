package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.util.List;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Test;

final class ReadBarriersTest {
    private static boolean neverLacksQuorum(int partition, boolean hasBarrierFailed) {
        return false;
    }

    private final ReadBarriers.Registry nodes = new ReadBarriers.Registry();
    private final ReadBarriers leader = nodes.of(0, "a", 4);
    private final ReadBarriers follower = nodes.of(1, "b", 4);
    private final RemoteCall<RespValue> append = new RemoteCall<>(new byte[0], 6, RespReader::read);
    private final RemoteCall<RespValue> read =
            RemoteCall.read(List.of("EPSCAN"), 2, RespReader::read);

    private static RemoteCall<RespValue> raw(String name) {
        return RemoteCall.raw(List.of(name), RemoteCall.IDEMPOTENT);
    }

    @Test
    void onlyReadsOnAnotherNode_needABarrier() {
        leader.onReply(append);
        assertThat(leader.before(read, ReadBarriersTest::neverLacksQuorum)).isEmpty();
        assertThat(follower.before(raw("eget"), ReadBarriersTest::neverLacksQuorum))
                .containsExactly(new ReadBarriers.Barrier(2, 1));
        assertThat(follower.before(raw("XADD"), ReadBarriersTest::neverLacksQuorum)).isEmpty();
        assertThat(follower.before(read, (id, hasFailed) -> true)).isEmpty();
    }

    @Test
    void barrier_coversOnlyEarlierReplies() {
        leader.onReply(append);
        ReadBarriers.Barrier first =
                follower.before(read, ReadBarriersTest::neverLacksQuorum).get(0);
        leader.onReply(append);
        follower.onPassed(first);
        follower.onReply(read);
        follower.onPassed(follower.before(read, ReadBarriersTest::neverLacksQuorum).get(0));
        assertThat(follower.before(read, ReadBarriersTest::neverLacksQuorum)).isEmpty();
    }

    @Test
    void newConnection_needsABarrier_unlessItLeadsToTheSameProcess() {
        leader.onReply(append);
        assertThat(nodes.of(0, "a", 4).before(read, ReadBarriersTest::neverLacksQuorum)).isEmpty();
        assertThat(nodes.of(0, "restarted", 4).before(read, ReadBarriersTest::neverLacksQuorum))
                .hasSize(1);
    }

    @Test
    void standaloneServer_needsNoBarrier_untilItGrowsIntoACluster() {
        nodes.of(-1, "c", 4).onReply(append);
        assertThat(nodes.of(-1, "restarted", 4).before(read, ReadBarriersTest::neverLacksQuorum))
                .isEmpty();
        assertThat(follower.before(read, ReadBarriersTest::neverLacksQuorum)).hasSize(1);
    }

    @Test
    void rawWrite_mayConcernAnyPartition() {
        follower.onReply(raw("PING"));
        assertThat(leader.before(read, ReadBarriersTest::neverLacksQuorum)).isEmpty();
        follower.onReply(raw("XADD"));
        assertThat(leader.before(read, ReadBarriersTest::neverLacksQuorum)).hasSize(1);
    }

    @Test
    void nodeWithAnotherPartitionCount_doesNotResetTheReplies() {
        nodes.of(2, "empty", 32);
        leader.onReply(append);
        assertThat(nodes.of(1, "b", 4).before(read, ReadBarriersTest::neverLacksQuorum)).hasSize(1);
    }

    @Test
    void delivery_needsABarrier_onlyBeyondTheSequenceThatANodeHasReached() {
        leader.onReply(append);
        leader.onCommitted(append.scope, 7);
        follower.onDelivery(2, 0);
        follower.onDelivery(2, 7);
        assertThat(leader.before(read, ReadBarriersTest::neverLacksQuorum)).isEmpty();
        assertThat(nodes.of(2, "c", 4).before(read, ReadBarriersTest::neverLacksQuorum)).hasSize(1);
        follower.onDelivery(2, 8);
        assertThat(leader.before(read, ReadBarriersTest::neverLacksQuorum)).hasSize(1);
    }

    @Test
    void failedBarrier_isRemembered_untilThePartitionCommits() {
        BiPredicate<Integer, Boolean> afterAFailure = (id, hasFailed) -> hasFailed;
        leader.onReply(append);
        follower.onFailed(follower.before(read, afterAFailure).get(0));
        assertThat(follower.before(read, afterAFailure)).isEmpty();
        leader.onCommitted(append.scope, 1);
        assertThat(follower.before(read, afterAFailure)).hasSize(1);
    }
}
