package io.sierra.storage.deadline;

/**
 * The deadlines of the partitions that a node leads.
 *
 * @param overdueMillis how long ago the oldest pending deadline became due
 * @param fired number of events that deadlines have appended since startup
 * @param clockLagMillis how far deadlines run behind a clock that is not trusted
 */
public record DeadlineStatus(long pending, long overdueMillis, long fired, long clockLagMillis) {
    public static final DeadlineStatus NONE = new DeadlineStatus(0, 0, 0, 0);

    DeadlineStatus and(DeadlineStatus other) {
        return new DeadlineStatus(
                pending + other.pending,
                Math.max(overdueMillis, other.overdueMillis),
                fired + other.fired,
                Math.max(clockLagMillis, other.clockLagMillis));
    }
}
