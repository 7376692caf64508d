package io.sierra.storage;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.Faults;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.random.RandomGenerator;

/** The disk of a simulated store through all its lives, and the trouble that it makes. */
public final class SimulatedDisk {
    private static final long PLENTY = 1L << 40;

    private final RandomGenerator random;
    private final SimulationTrace trace;
    private MemoryDevice memory;
    private FaultyDevice device;
    private Trouble trouble = Trouble.NONE;
    private long crashAt;
    private boolean ended;
    private boolean isShort;
    private boolean wasShort;

    /**
     * An empty disk.
     *
     * @param copiesOnWrite whether its file system does
     */
    public SimulatedDisk(RandomGenerator random, SimulationTrace trace, boolean copiesOnWrite) {
        this.random = random;
        this.trace = trace;
        this.memory = copiesOnWrite ? MemoryDevice.copyingOnWrite() : new MemoryDevice();
        this.device = new FaultyDevice(memory);
    }

    /** The disk without its trouble. */
    public MemoryDevice memory() {
        return memory;
    }

    /** The system writes back all that was not synced, as it does sooner or later. */
    void writeBack() {
        memory = memory.copy();
    }

    /** A snapshot of the disk. */
    public MemoryDevice copy() {
        return memory.copy();
    }

    /** Puts an old copy in its place, while nothing uses it. */
    public void setBack(MemoryDevice copy) {
        memory = copy;
    }

    /** The store's view. */
    public Device device() {
        return device;
    }

    /** Begins a new life. */
    public void begin(Trouble newTrouble) {
        trace.note("-- life: %s", newTrouble);
        device = new FaultyDevice(memory);
        ended = false;
        crashAt = Long.MAX_VALUE;
        wasShort = false;
        setUsableBytes(PLENTY);
        makeTrouble(newTrouble);
    }

    /** Prepares some trouble. */
    public void makeTrouble(Trouble newTrouble) {
        trouble = newTrouble;
        Faults faults = device.faults();
        switch (trouble) {
            case NONE -> {}
            case CRASH -> {
                long operations = random.nextInt(1 << random.nextInt(1, 11));
                crashAt = faults.count() + operations;
                faults.crashAfter(operations);
            }
            case FAILURE -> {
                Faults.Operation operation = anyOperation();
                long nth = random.nextInt(1, 1 << random.nextInt(1, 8));
                trace.note("%s number %d fails", operation, nth);
                faults.failOnce(operation, nth);
            }
            case FAILURES -> {
                for (int i = 0; i < 5; i++) {
                    faults.failOnce(anyOperation(), random.nextInt(1, 1 << random.nextInt(1, 8)));
                }
            }
            case SHORT_WRITE ->
                    faults.shortenWrite(
                            random.nextInt(1, 1 << random.nextInt(1, 6)), random.nextInt(5_000));
            case FULL -> changeRoom();
            case READ_ONLY -> faults.setReadOnlyAfter(random.nextInt(1 << random.nextInt(1, 10)));
        }
    }

    private Faults.Operation anyOperation() {
        Faults.Operation[] operations = Faults.Operation.values();
        return random.nextInt(3) == 0
                ? Faults.Operation.SYNC
                : operations[random.nextInt(operations.length)];
    }

    /** Takes room away, down to none, or gives it back, if that is the trouble. */
    public void changeRoom() {
        if (trouble != Trouble.FULL) {
            return;
        }
        long bytes =
                switch (random.nextInt(4)) {
                    case 0 -> 0;
                    case 1 -> random.nextLong(1 << 18);
                    case 2 -> random.nextLong(40L << 20);
                    default -> PLENTY;
                };
        trace.note("room: %d", bytes);
        setUsableBytes(bytes);
    }

    /** Leaves this much room until the disk is healed. */
    void limitRoom(long bytes) {
        trace.note("room: %d", bytes);
        setUsableBytes(bytes);
    }

    /** Takes all room until the trouble is over, or a new life begins. */
    public void fill() {
        trouble = Trouble.FULL;
        setUsableBytes(0);
    }

    /** May take all room between the store's check and its write. */
    void takeRoomBeforeAWrite() {
        if (trouble == Trouble.FULL && !memory.overwritesInPlace() && random.nextBoolean()) {
            trace.note("room: none");
            setUsableBytes(0);
        }
    }

    private void setUsableBytes(long bytes) {
        memory.setUsableBytes(bytes);
        isShort = bytes < PLENTY;
        wasShort |= isShort;
    }

    /** Whether there is less room than anybody could want. */
    boolean isShortOfRoom() {
        return isShort;
    }

    /** Whether this life lacked room. */
    boolean wasShort() {
        return wasShort;
    }

    /** Operations that failed in this life, other than for lack of room. */
    public long hits() {
        return device.faults().hits();
    }

    /** Whether nothing works any more. */
    public boolean isDown() {
        return ended || device.faults().count() >= crashAt;
    }

    /** Ends the trouble, but not its consequences. */
    public void heal() {
        trouble = Trouble.NONE;
        device.faults().heal();
        setUsableBytes(PLENTY);
    }

    /** Ends the process or the power; true if the power. */
    public boolean end() {
        ended = true;
        if (random.nextInt(3) == 0) {
            trace.note("process ends");
            device.faults().crashAfter(0);
            return false;
        }
        trace.note("power ends");
        MemoryDevice crashed = memory;
        memory =
                switch (random.nextInt(4)) {
                    case 0 -> crashed.crashLosingAllUnsynced();
                    default -> crashed.crash(random);
                };
        return true;
    }

    /** Rethrows an exception for which this disk gave no reason. */
    public void requireExcuse(Exception thrown) throws IOException {
        if (!isDown() && hits() == 0 && !wasShort) {
            throw new IOException("for no reason: " + thrown.getMessage(), thrown);
        }
    }
}
