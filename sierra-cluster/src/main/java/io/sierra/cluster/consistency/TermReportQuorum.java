package io.sierra.cluster.consistency;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.TermReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Derives the read index of one partition from the latest report of each replica (rule B2). If a
 * majority of a leader's voters was still in the leader's term at some time, no later leader had
 * been elected by then, and the leader's end covers all events acknowledged until then.
 * Thread-safe.
 */
final class TermReportQuorum {
    private static final Comparator<Received> NEWEST_FIRST =
            Comparator.comparingLong(Received::requestNumber).reversed();

    /** At most one report per node, newest first. */
    private final List<Received> reports = new ArrayList<>();

    private long confirmedNumber;

    /** A report that was made after the request with the given number was sent. */
    private record Received(long requestNumber, TermReport report) {}

    synchronized void add(long requestNumber, TermReport report) {
        for (int i = 0; i < reports.size(); i++) {
            Received earlier = reports.get(i);
            if (earlier.report.member().node() == report.member().node()) {
                if (earlier.requestNumber > requestNumber) {
                    return;
                }
                reports.remove(i);
                break;
            }
        }
        reports.add(new Received(requestNumber, report));
        reports.sort(NEWEST_FIRST);
    }

    /** Returns a read index that is newer than the last one returned, or null. */
    synchronized @Nullable ReadIndex confirm() {
        ReadIndex newest = null;
        for (Received leader : reports) {
            long number = leader.report.isFromLeader() ? confirmedNumberOf(leader) : 0;
            if (number > confirmedNumber) {
                confirmedNumber = number;
                newest = new ReadIndex(number, leader.report.end());
            }
        }
        return newest;
    }

    /** Returns the other voter that has most recently confirmed a leader's term, or null. */
    synchronized @Nullable Member latestFollowerOf(int leaderNode) {
        for (Received leader : reports) {
            if (leader.report.member().node() == leaderNode) {
                for (Received voter : reports) {
                    if (voter.report.member().node() != leaderNode && confirms(voter, leader)) {
                        return voter.report.member();
                    }
                }
            }
        }
        return null;
    }

    /** Returns true if a majority of a leader's voters is among the reports of distinct nodes. */
    static boolean hasMajority(TermReport leader, List<TermReport> reports) {
        return reports.stream().filter(voter -> confirms(voter, leader)).count()
                >= majorityOf(leader);
    }

    private static int majorityOf(TermReport leader) {
        return leader.voters().size() / 2 + 1;
    }

    private static boolean confirms(Received voter, Received leader) {
        return confirms(voter.report, leader.report);
    }

    private static boolean confirms(TermReport voter, TermReport leader) {
        return voter.term() == leader.term() && leader.voters().contains(voter.member());
    }

    /** Returns the last request after which both the leader and a majority reported, or 0. */
    private long confirmedNumberOf(Received leader) {
        int missing = majorityOf(leader.report);
        for (Received voter : reports) {
            if (confirms(voter, leader)) {
                missing--;
                if (missing == 0) {
                    return Math.min(voter.requestNumber, leader.requestNumber);
                }
            }
        }
        return 0;
    }
}
