package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReadBarriersTest {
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
        assertThat(leader.before(read, id -> true)).isEmpty();
        assertThat(follower.before(raw("eget"), id -> true))
                .containsExactly(new ReadBarriers.Barrier(2, 1));
        assertThat(follower.before(raw("XADD"), id -> true)).isEmpty();
        assertThat(follower.before(read, id -> false)).isEmpty();
    }

    @Test
    void barrier_coversOnlyEarlierReplies() {
        leader.onReply(append);
        ReadBarriers.Barrier first = follower.before(read, id -> true).get(0);
        leader.onReply(append);
        follower.onPassed(first);
        follower.onReply(read);
        follower.onPassed(follower.before(read, id -> true).get(0));
        assertThat(follower.before(read, id -> true)).isEmpty();
    }

    @Test
    void newConnection_needsABarrier_unlessItLeadsToTheSameProcess() {
        leader.onReply(append);
        assertThat(nodes.of(0, "a", 4).before(read, id -> true)).isEmpty();
        assertThat(nodes.of(0, "restarted", 4).before(read, id -> true)).hasSize(1);
    }

    @Test
    void standaloneServer_needsNoBarrier_untilItGrowsIntoACluster() {
        nodes.of(-1, "c", 4).onReply(append);
        assertThat(nodes.of(-1, "restarted", 4).before(read, id -> true)).isEmpty();
        assertThat(follower.before(read, id -> true)).hasSize(1);
    }

    @Test
    void rawWrite_mayConcernAnyPartition() {
        follower.onReply(raw("PING"));
        assertThat(leader.before(read, id -> true)).isEmpty();
        follower.onReply(raw("XADD"));
        assertThat(leader.before(read, id -> true)).hasSize(1);
    }
}
