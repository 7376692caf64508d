package io.sierra.storage.age;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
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
 * Notices that a clock has jumped by more than a day between two looks, also across a restart. The
 * clock is in doubt from then on, until an operator confirms the time. A node that was off for so
 * long cannot tell that from a jump. Any thread.
 */
public final class ClockWatch {
    private static final Logger LOG = LoggerFactory.getLogger(ClockWatch.class);

    /** Largest step of the clock that is no jump. */
    public static final Duration MAX_STEP = Duration.ofDays(1);

    /** Longest time for which the file lacks the last look. */
    private static final long SAVE_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private final Device device;
    private final InstantSource clock;
    private final Supplier<List<Integer>> segments;

    /** Null until the first look: most stores have no rule that needs a clock. */
    private @Nullable ClockNotes notes;

    private long savedMillis;
    @Published private volatile long shownJumpMillis;

    /**
     * Prepares the watch; reads no file yet.
     *
     * @param segments number of those that each bucket has
     */
    ClockWatch(Device device, InstantSource clock, Supplier<List<Integer>> segments) {
        this.device = device;
        this.clock = clock;
        this.segments = segments;
    }

    /**
     * Notes the last look of a store that is not open, such as a restored one.
     *
     * @param segments number of those that each bucket had then
     */
    public static void noteLook(Device device, Instant time, List<Integer> segments)
            throws IOException {
        new ClockNotes(time.toEpochMilli(), /* jumpMillis= */ 0, segments, List.of()).write(device);
    }

    /** Reads the clock, and compares it with the last look. */
    synchronized ClockNotes look() throws IOException {
        ClockNotes last = notes();
        List<Integer> begun = segments.get(); // first: they have begun before a jump that is unseen
        long now = clock.millis();
        long step = last.lookMillis() == ClockNotes.NO_LOOK ? 0 : now - last.lookMillis();
        long jump =
                last.jumpMillis() == 0 && Math.abs(step) > MAX_STEP.toMillis()
                        ? step
                        : last.jumpMillis();
        ClockNotes next =
                new ClockNotes(now, jump, jump == 0 ? begun : last.segments(), last.doubts());
        notes = next;
        if (jump != last.jumpMillis()
                || last.lookMillis() == ClockNotes.NO_LOOK
                || !next.segments().equals(last.segments())
                || Math.abs(now - savedMillis) >= SAVE_MILLIS) {
            savedMillis = now;
            trySave(next);
        }
        if (jump != shownJumpMillis) {
            shownJumpMillis = jump;
            LOG.warn(
                    "the clock jumped by {} hours to {}, or the node was down for that long."
                            + " Retention by DAYS is paused on this node until you confirm the time"
                            + " with `ERETAIN CLOCK <today's date>`; add CORRECTED if the clock was"
                            + " slow before the jump",
                    TimeUnit.MILLISECONDS.toHours(jump),
                    Instant.ofEpochMilli(now));
        }
        return next;
    }

    private ClockNotes notes() throws IOException {
        ClockNotes known = notes;
        if (known == null) {
            int bucketCount = segments.get().size();
            try {
                known = ClockNotes.read(device, bucketCount);
            } catch (IllegalArgumentException e) {
                LOG.warn("{} is corrupt: {}", device.describe(ClockNotes.PATH), e.getMessage());
                // As a look in 1970: the clock and all segments are in doubt.
                known = new ClockNotes(0, 0, ClockNotes.none(bucketCount).segments(), List.of());
            }
            notes = known;
        }
        return known;
    }

    /** Goes on after a failure: the next start finds an older look, and so doubts sooner. */
    private void trySave(ClockNotes changed) {
        try {
            changed.write(device);
        } catch (IOException e) {
            LOG.warn("{} cannot be written: {}", device.describe(ClockNotes.PATH), e.toString());
        }
    }

    /** Ends the watch until the next look, which compares with nothing. A doubt stays. */
    public synchronized void pause() throws IOException {
        ClockNotes last = notes();
        if (last.lookMillis() != ClockNotes.NO_LOOK) {
            notes =
                    new ClockNotes(
                            ClockNotes.NO_LOOK, last.jumpMillis(), last.segments(), last.doubts());
            trySave(notes);
        }
        shownJumpMillis = 0;
    }

    /**
     * Ends a doubt. Segments that were begun during it count as begun now.
     *
     * @param operatorMillis the time as an operator knows it
     * @param wasWrong whether the clock was wrong before the jump: all segments count as begun now
     * @throws IllegalArgumentException if the clock is more than a day from that time
     */
    public synchronized void confirm(long operatorMillis, boolean wasWrong) throws IOException {
        ClockNotes last = look();
        long now = last.lookMillis();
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
        List<Integer> begun = segments.get();
        List<ClockNotes.Doubt> doubts = new ArrayList<>(wasWrong ? List.of() : last.doubts());
        List<Integer> first = wasWrong ? Collections.nCopies(begun.size(), 0) : last.segments();
        doubts.add(new ClockNotes.Doubt(now, first, begun));
        ClockNotes next = new ClockNotes(now, /* jumpMillis= */ 0, begun, doubts);
        next.write(device);
        notes = next;
        shownJumpMillis = 0;
        LOG.info("the clock was confirmed: {}", Instant.ofEpochMilli(now));
    }

    /**
     * The jump that waits for an operator, negative if it went back; 0 if none does. Never blocks.
     */
    public long jumpMillis() {
        return shownJumpMillis;
    }
}
