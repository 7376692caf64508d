package io.sierra.cluster.consistency;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.TermReport;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes or decodes the term reports of one message. A report consists of its member, its term,
 * its voters and, if there are voters, its end. A member is written as its position among the
 * distinct members of the message, followed by its node and incarnation on first use.
 */
final class TermReportCodec {
    private final List<Member> members = new ArrayList<>();

    void write(TermReport report, MessageWriter out) {
        write(report.member(), out);
        out.number(report.term()).list(report.voters(), voter -> write(voter, out));
        if (report.isFromLeader()) {
            out.number(report.end());
        }
    }

    private void write(Member member, MessageWriter out) {
        int position = members.indexOf(member);
        if (position >= 0) {
            out.number(position);
        } else {
            out.number(members.size()).number(member.node()).int64(member.incarnation());
            members.add(member);
        }
    }

    TermReport read(MessageReader in) {
        Member member = readMember(in);
        long term = in.number();
        List<Member> voters = in.list(() -> readMember(in));
        return new TermReport(member, term, voters, voters.isEmpty() ? 0 : in.number());
    }

    private Member readMember(MessageReader in) {
        int position = in.smallNumber();
        if (position == members.size()) {
            members.add(new Member(in.smallNumber(), in.int64()));
        }
        return members.get(position);
    }
}
