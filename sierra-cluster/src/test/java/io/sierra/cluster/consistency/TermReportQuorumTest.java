package io.sierra.cluster.consistency;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.TermReport;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TermReportQuorumTest {
    private static final Member A = new Member(0, 10);
    private static final Member B = new Member(1, -11);
    private static final Member C = new Member(2, 12);
    private static final List<Member> VOTERS = List.of(A, B, C);
    private static final long TERM = 1_024;
    private static final TermReport LEADER = new TermReport(A, TERM, VOTERS, 7);

    private final TermReportQuorum quorum = new TermReportQuorum();

    private static TermReport follower(Member member, long term) {
        return new TermReport(member, term, List.of(), 0);
    }

    @Test
    void readIndex_isAsOldAsTheOldestReportThatItNeeds() {
        quorum.add(5, LEADER);
        assertThat(quorum.confirm()).isNull();

        quorum.add(3, follower(B, TERM));
        assertThat(quorum.confirm()).isEqualTo(new ReadIndex(3, 7));

        quorum.add(9, follower(C, TERM));
        assertThat(quorum.confirm()).isEqualTo(new ReadIndex(5, 7));

        quorum.add(10, follower(B, TERM));
        assertThat(quorum.confirm()).as("without a newer report from the leader").isNull();
    }

    @Test
    void deposedLeader_isNotConfirmed() {
        quorum.add(1, LEADER);
        quorum.add(1, follower(B, 2 * TERM));
        assertThat(quorum.confirm()).isNull();

        quorum.add(1, new TermReport(C, 2 * TERM, VOTERS, 9));
        assertThat(quorum.confirm()).isEqualTo(new ReadIndex(1, 9));
    }

    @Test
    void replacedDiskAndOtherNonVoters_confirmNothing() {
        quorum.add(1, LEADER);
        quorum.add(1, follower(new Member(B.node(), 99), TERM));
        quorum.add(1, follower(new Member(3, 13), TERM));

        assertThat(quorum.confirm()).isNull();
    }

    @Test
    void repeatedOrLateReport_countsOnce() {
        Member d = new Member(3, 13);
        quorum.add(2, new TermReport(A, TERM, List.of(A, B, C, d), 7));
        quorum.add(2, follower(B, TERM));
        quorum.add(2, follower(B, TERM));
        quorum.add(1, follower(B, TERM));
        assertThat(quorum.confirm()).isNull();

        quorum.add(2, follower(d, TERM));
        assertThat(quorum.confirm()).isEqualTo(new ReadIndex(2, 7));
    }

    @Test
    void reports_surviveEncoding() {
        List<TermReport> reports = List.of(follower(B, 1), LEADER, follower(A, Long.MAX_VALUE));
        MessageWriter out = new MessageWriter(1);
        TermReportCodec encoder = new TermReportCodec();
        out.writeList(reports, report -> encoder.write(report, out));

        MessageReader in = new MessageReader(out.toBytes());
        TermReportCodec decoder = new TermReportCodec();

        assertThat(in.readList(() -> decoder.read(in))).isEqualTo(reports);
    }
}
