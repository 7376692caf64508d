package io.sierra.year;

/**
 * The calendar and the size of a run. Days are numbered from 1. A short run has short months, and
 * its retention periods shrink with them.
 *
 * @param days the length of the run
 * @param months the number of months in these days
 * @param baselineMonth the month with whose last day the last day of the run is compared
 * @param orders the orders of a day, with which the rest of the shop scales
 * @param repetitions how often a startup, a restore and a disk replacement are measured
 */
record Plan(int days, int months, int baselineMonth, int orders, int repetitions) {
    private static final int DAYS_PER_MONTH = 30;

    Plan {
        if (months <= baselineMonth) {
            throw new IllegalArgumentException("the run must last beyond month " + baselineMonth);
        }
    }

    /** Returns a plan whose months have at least 30 days. */
    static Plan ofDays(int days) {
        return new Plan(
                days,
                days / DAYS_PER_MONTH,
                /* baselineMonth= */ 2,
                /* orders= */ 300,
                /* repetitions= */ 3);
    }

    int monthDays() {
        return days / months;
    }

    int weekDays() {
        return monthDays() / 4;
    }

    int idleDays() {
        return monthDays() / 2;
    }

    int monthOf(int day) {
        return Math.ceilDiv(day * months, days);
    }

    int lastDayOf(int month) {
        return month * days / months;
    }

    int baselineDay() {
        return lastDayOf(baselineMonth);
    }

    boolean endsMonth(int day) {
        return day == lastDayOf(monthOf(day));
    }

    /** Returns the number of days up to a compared day over which daily costs are averaged. */
    int averagedDays() {
        return monthDays() / 2;
    }

    boolean isAveraged(int day) {
        return (day <= baselineDay() ? baselineDay() : days) - day < averagedDays();
    }
}
