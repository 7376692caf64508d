/**
 * Determines the age of events for time-based retention, in such a way that a wrong system clock
 * does not expire events early. Start with {@link SegmentAges}, which derives ages from the
 * creation times of segments. {@link ClockJumpDetector} detects jumps of the clock.
 */
@NullMarked
package io.sierra.storage.age;

import org.jspecify.annotations.NullMarked;
