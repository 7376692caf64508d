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
        out.writeVarLong(report.term()).writeList(report.voters(), voter -> write(voter, out));
        if (report.isFromLeader()) {
            out.writeVarLong(report.end());
        }
    }

    private void write(Member member, MessageWriter out) {
        int position = members.indexOf(member);
        if (position >= 0) {
            out.writeVarLong(position);
        } else {
            out.writeVarLong(members.size())
                    .writeVarLong(member.node())
                    .writeLong(member.incarnation());
            members.add(member);
        }
    }

    TermReport read(MessageReader in) {
        Member member = readMember(in);
        long term = in.readVarLong();
        List<Member> voters = in.readList(() -> readMember(in));
        return new TermReport(member, term, voters, voters.isEmpty() ? 0 : in.readVarLong());
    }

    private Member readMember(MessageReader in) {
        int position = in.readVarInt();
        if (position == members.size()) {
            members.add(new Member(in.readVarInt(), in.readLong()));
        }
        return members.get(position);
    }
}
