package io.sierra.storage.testing;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.random.RandomGenerator;

/** The disk of a simulated store across restarts, with fault injection. */
public final class SimulatedDisk {
    private static final long PLENTY = 1L << 40;

    private final RandomGenerator random;
    private final SimulationTrace trace;
    private MemoryDevice memory;
    private FaultyDevice device;
    private DiskFault trouble = DiskFault.NONE;
    private long crashAt;
    private boolean ended;
    private boolean isShort;
    private boolean wasShort;

    /** Creates an empty disk, whose file system is copy-on-write if {@code copiesOnWrite}. */
    public SimulatedDisk(RandomGenerator random, SimulationTrace trace, boolean copiesOnWrite) {
        this.random = random;
        this.trace = trace;
        this.memory = copiesOnWrite ? MemoryDevice.copyingOnWrite() : new MemoryDevice();
        this.device = new FaultyDevice(memory);
    }

    /** Returns the underlying disk, without injected faults. */
    public MemoryDevice memory() {
        return memory;
    }

    /** Persists all unsynced data, as the operating system eventually does. */
    public void writeBack() {
        memory = memory.copy();
    }

    public MemoryDevice copy() {
        return memory.copy();
    }

    /** Replaces the disk with an earlier copy. The disk must not be in use. */
    public void setBack(MemoryDevice copy) {
        memory = copy;
    }

    /** Returns the fault-injecting device that the store uses. */
    public Device device() {
        return device;
    }

    /** Starts a new process run with the given kind of fault. */
    public void begin(DiskFault newTrouble) {
        trace.note("-- life: %s", newTrouble);
        device = new FaultyDevice(memory);
        ended = false;
        crashAt = Long.MAX_VALUE;
        wasShort = false;
        setUsableBytes(PLENTY);
        injectFault(newTrouble);
    }

    /** Arms the given kind of fault. */
    public void injectFault(DiskFault newTrouble) {
        trouble = newTrouble;
        DiskFaultInjector faults = device.faults();
        switch (trouble) {
            case NONE -> {}
            case CRASH -> crashAfter(random.nextInt(1 << random.nextInt(1, 11)));
            case FAILURE -> {
                DiskFaultInjector.Operation operation = anyOperation();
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

    /** Arms a crash after this many more operations. */
    public void crashAfter(long operations) {
        crashAt = device.faults().count() + operations;
        device.faults().crashAfter(operations);
    }

    private DiskFaultInjector.Operation anyOperation() {
        DiskFaultInjector.Operation[] operations = DiskFaultInjector.Operation.values();
        return random.nextInt(3) == 0
                ? DiskFaultInjector.Operation.SYNC
                : operations[random.nextInt(operations.length)];
    }

    /** Randomly shrinks or restores the free space, if this run's fault is a full disk. */
    public void changeRoom() {
        if (trouble != DiskFault.FULL) {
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

    /** Limits the free space until {@link #heal}. */
    public void limitRoom(long bytes) {
        trace.note("room: %d", bytes);
        setUsableBytes(bytes);
    }

    /** Leaves no free space until {@link #heal} or the next run. */
    public void fill() {
        trouble = DiskFault.FULL;
        setUsableBytes(0);
    }

    /** May fill the disk between the store's space check and its write. */
    public void takeRoomBeforeAWrite() {
        if (trouble == DiskFault.FULL && !memory.overwritesInPlace() && random.nextBoolean()) {
            trace.note("room: none");
            setUsableBytes(0);
        }
    }

    private void setUsableBytes(long bytes) {
        memory.setUsableBytes(bytes);
        isShort = bytes < PLENTY;
        wasShort |= isShort;
    }

    /** Returns true if the free space is limited enough to affect the store. */
    public boolean isShortOfSpace() {
        return isShort;
    }

    /** Returns true if space was short at any time in this run. */
    public boolean wasShort() {
        return wasShort;
    }

    /** Returns the number of injected failures in this run, other than for a full disk. */
    public long hits() {
        return device.faults().hits();
    }

    /** Returns true if the disk has crashed, so that every operation fails. */
    public boolean isDown() {
        return ended || device.faults().count() >= crashAt;
    }

    /** Stops injecting faults. Their consequences remain. */
    public void heal() {
        trouble = DiskFault.NONE;
        device.faults().heal();
        setUsableBytes(PLENTY);
    }

    /** Kills the process or cuts the power. Returns true for a power loss. */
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

    /** Rethrows an exception that no injected fault explains. */
    public void requireExcuse(Exception thrown) throws IOException {
        if (!isDown() && hits() == 0 && !wasShort) {
            throw new IOException("for no reason: " + thrown.getMessage(), thrown);
        }
    }
}
