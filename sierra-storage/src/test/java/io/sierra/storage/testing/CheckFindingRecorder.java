package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreCheckListener;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** Collects the findings and notes of a {@link StoreCheck}. */
public final class CheckFindingRecorder implements StoreCheckListener {
    public final ConcurrentLinkedQueue<StoreCheckFinding> findings = new ConcurrentLinkedQueue<>();
    public final ConcurrentLinkedQueue<String> notes = new ConcurrentLinkedQueue<>();
    public final AtomicLong readBytes = new AtomicLong();

    public static CheckFindingRecorder ofVerify(Device device) throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        new StoreCheck(StoreFiles.open(device), recorder).verify(1);
        return recorder;
    }

    /** Asserts that {@code verify} finds no corrupt data, and closes the device. */
    public static void assertVerifies(Device device) throws IOException {
        try (device) {
            assertThat(ofVerify(device).findings).isEmpty();
        }
    }

    /** Runs {@code verify} with so little heap that an index can hold only one event. */
    public static CheckFindingRecorder ofVerifyWithoutHeap(Device device) throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        new StoreCheck(StoreFiles.open(device), recorder).verify(1, 0);
        return recorder;
    }

    public static CheckFindingRecorder ofScrub(Device device) throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        new StoreCheck(StoreFiles.open(device), recorder).scrub();
        return recorder;
    }

    @Override
    public void onBytesRead(long lengthBytes) {
        readBytes.addAndGet(lengthBytes);
    }

    @Override
    public void onFinding(StoreCheckFinding finding) {
        findings.add(finding);
    }

    @Override
    public void onNote(String note) {
        notes.add(note);
    }
}
