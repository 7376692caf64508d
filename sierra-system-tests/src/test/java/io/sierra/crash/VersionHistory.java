package io.sierra.crash;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Replies to clients about the end of one stream or partition, with their times. Versions only
 * grow, by one. An order in real time that explains all replies therefore exists exactly if each
 * event can have happened no earlier than all that must precede it.
 *
 * <p>Times are those of {@link System#nanoTime}. Any thread.
 */
final class VersionHistory {
    /** Beginning of events that may have happened at any time before their end. */
    static final long EVER = Long.MIN_VALUE;

    private final String name;
    private final Queue<Point> noted = new ConcurrentLinkedQueue<>();

    /**
     * An event at one moment between two times.
     *
     * @param version that was written, or that was the last one at that moment
     * @param isWrite whether the version was written then
     */
    private record Point(long version, boolean isWrite, long begin, long end, String by) {
        @Override
        public String toString() {
            String since = begin == EVER ? "" : "from " + begin / 1_000;
            return "%d %s %s to %d us".formatted(version, by, since, end / 1_000);
        }
    }

    VersionHistory(String name) {
        this.name = name;
    }

    /** Notes an append: first sent at {@code begin}, acknowledged with this version by the end. */
    void written(long version, long begin, long end, String by) {
        noted.add(new Point(version, true, begin, end, by));
    }

    /** Notes a reply, between these times, that this is the last version; -1 for none. */
    void wasLast(long version, long begin, long end, String by) {
        noted.add(new Point(version, false, begin, end, by));
    }

    /** Notes that a reader had received this version by {@code end}. */
    void wasSeen(long version, long end, String by) {
        noted.add(new Point(version, false, EVER, end, by));
    }

    /** Adds all contradictions to the problems: replies that no order in real time explains. */
    void check(List<String> problems) {
        List<Point> points = new ArrayList<>(noted);
        points.sort(Comparator.comparingLong(Point::version).thenComparing(p -> !p.isWrite()));
        Point before = null; // latest beginning of all that must have happened before
        for (int i = 0; i < points.size(); ) {
            long version = points.get(i).version();
            Point latest = before;
            boolean isWritten = false;
            for (; i < points.size() && points.get(i).version() == version; i++) {
                Point point = points.get(i);
                if (before != null && before.begin() > point.end()) {
                    problems.add(name + ": " + before + ", but " + point);
                }
                latest = laterOf(latest, point);
                if (point.isWrite()) {
                    if (isWritten) {
                        problems.add(name + ": version " + version + " was given twice: " + point);
                    }
                    isWritten = true;
                    before = latest;
                }
            }
            before = latest;
        }
    }

    private static Point laterOf(@Nullable Point one, Point other) {
        return one == null || other.begin() > one.begin() ? other : one;
    }
}
