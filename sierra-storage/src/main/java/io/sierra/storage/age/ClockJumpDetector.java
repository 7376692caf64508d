package io.sierra.storage.age;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.ClockStateFile;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects time-based retention from a wrong system clock, by detecting a jump of more than a day
 * between two checks, even across a restart. The clock is then untrusted until an operator confirms
 * the time. A node that was down for more than a day looks the same as a jump. Thread-safe.
 */
public final class ClockJumpDetector {
    private static final Logger LOG = LoggerFactory.getLogger(ClockJumpDetector.class);

    /** The largest change between two checks that does not count as a jump. */
    public static final Duration MAX_STEP = Duration.ofDays(1);

    /** Maximum interval at which the time of the last check is saved. */
    private static final long SAVE_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private final Device device;
    private final InstantSource clock;
    private final Supplier<List<Integer>> segments;

    /** The saved clock state; null until the first check, as few stores retain by age. */
    private @Nullable ClockStateFile state;

    private long savedMillis;
    @Published private volatile long shownJumpMillis;

    /** Creates a watch without any I/O. {@code segments} supplies each bucket's segment count. */
    ClockJumpDetector(Device device, InstantSource clock, Supplier<List<Integer>> segments) {
        this.device = device;
        this.clock = clock;
        this.segments = segments;
    }

    /**
     * Sets the time of the last clock check in a closed store, such as a restored store.
     *
     * @param segments the segment count of each bucket at that time
     */
    public static void recordCheckTime(Device device, Instant time, List<Integer> segments)
            throws IOException {
        new ClockStateFile(time.toEpochMilli(), /* jumpMillis= */ 0, segments, List.of())
                .write(device);
    }

    /** Reads the clock, and compares it with the previous check. */
    synchronized ClockStateFile check() throws IOException {
        ClockStateFile last = state();
        List<Integer> segmentCounts =
                segments.get(); // before the clock, so these predate any undetected jump
        long now = clock.millis();
        long step =
                last.checkedMillis() == ClockStateFile.UNCHECKED ? 0 : now - last.checkedMillis();
        long jump =
                last.jumpMillis() == 0 && Math.abs(step) > MAX_STEP.toMillis()
                        ? step
                        : last.jumpMillis();
        ClockStateFile next =
                new ClockStateFile(
                        now, jump, jump == 0 ? segmentCounts : last.segments(), last.untrusted());
        state = next;
        if (jump != last.jumpMillis()
                || last.checkedMillis() == ClockStateFile.UNCHECKED
                || !next.segments().equals(last.segments())
                || Math.abs(now - savedMillis) >= SAVE_MILLIS) {
            savedMillis = now;
            trySave(next);
        }
        if (jump != shownJumpMillis) {
            shownJumpMillis = jump;
            LOG.warn(
                    "the clock jumped by {} hours to {}, or the node was down for that long."
                            + " Retention by age is paused on this node until you confirm the time"
                            + " with `ERETAIN CLOCK <today's date>`; add CORRECTED if the clock was"
                            + " slow before the jump",
                    TimeUnit.MILLISECONDS.toHours(jump),
                    Instant.ofEpochMilli(now));
        }
        return next;
    }

    private ClockStateFile state() throws IOException {
        ClockStateFile known = state;
        if (known == null) {
            int bucketCount = segments.get().size();
            try {
                known = ClockStateFile.read(device, bucketCount);
            } catch (IllegalArgumentException e) {
                LOG.warn(
                        "{} is corrupt: {}; retention by age is paused on this node until you"
                                + " confirm the time with `ERETAIN CLOCK <today's date>`",
                        device.describe(ClockStateFile.PATH),
                        e.getMessage());
                // Act as if the last check was in 1970, so the clock and all segments are
                // untrusted.
                known =
                        new ClockStateFile(
                                0, 0, ClockStateFile.initial(bucketCount).segments(), List.of());
            }
            state = known;
        }
        return known;
    }

    /** Saves the clock state, only logging a failure: startup may then suspect a jump sooner. */
    private void trySave(ClockStateFile changed) {
        try {
            changed.write(device);
        } catch (IOException e) {
            LOG.warn(
                    "{} cannot be written: {}", device.describe(ClockStateFile.PATH), e.toString());
        }
    }

    /** Suspends jump detection until the next check. An already detected jump stays unconfirmed. */
    public synchronized void pause() throws IOException {
        ClockStateFile last = state();
        if (last.checkedMillis() != ClockStateFile.UNCHECKED) {
            state =
                    new ClockStateFile(
                            ClockStateFile.UNCHECKED,
                            last.jumpMillis(),
                            last.segments(),
                            last.untrusted());
            trySave(state);
        }
        shownJumpMillis = 0;
    }

    /**
     * Confirms the clock after a jump. Segments created since the jump count as created now.
     *
     * @param operatorMillis the current time according to the operator
     * @param wasWrong true if the clock was wrong before the jump, so that all segments count as
     *     created now
     * @throws IllegalArgumentException if the clock is more than a day from {@code operatorMillis}
     */
    public synchronized void confirmClock(long operatorMillis, boolean wasWrong)
            throws IOException {
        ClockStateFile last = check();
        long now = last.checkedMillis();
        if (Math.abs(now - operatorMillis) > MAX_STEP.toMillis()) {
            throw new IllegalArgumentException(
                    "the clock of this node shows %s, which is more than a day from %s: correct the clock first"
                            .formatted(
                                    Instant.ofEpochMilli(now),
                                    Instant.ofEpochMilli(operatorMillis)));
        }
        if (last.jumpMillis() == 0 && !wasWrong) {
            return;
        }
        List<Integer> segmentCounts = segments.get();
        List<ClockStateFile.UntrustedRange> untrusted =
                new ArrayList<>(wasWrong ? List.of() : last.untrusted());
        List<Integer> first =
                wasWrong ? Collections.nCopies(segmentCounts.size(), 0) : last.segments();
        untrusted.add(new ClockStateFile.UntrustedRange(now, first, segmentCounts));
        ClockStateFile next =
                new ClockStateFile(now, /* jumpMillis= */ 0, segmentCounts, untrusted);
        next.write(device);
        state = next;
        shownJumpMillis = 0;
        LOG.info(
                "the clock was confirmed: {}; retention by age uses this time",
                Instant.ofEpochMilli(now));
    }

    /** Returns the unconfirmed clock jump (negative if backwards), or 0. Never blocks. */
    public long jumpMillis() {
        return shownJumpMillis;
    }
}
