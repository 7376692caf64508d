package io.sierra.storage;

import io.sierra.storage.check.CheckListener;
import io.sierra.storage.check.Finding;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** Collects the findings and notes of a {@link StoreCheck}. */
public final class CheckFindingRecorder implements CheckListener {
    public final ConcurrentLinkedQueue<Finding> findings = new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<String> notes = new ConcurrentLinkedQueue<>();
    final AtomicLong readBytes = new AtomicLong();

    public static CheckFindingRecorder ofVerify(Device device) throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        new StoreCheck(StoreFiles.open(device), recorder).verify(1);
        return recorder;
    }

    /** Runs {@code verify} with so little heap that an index can hold only one event. */
    static CheckFindingRecorder ofVerifyWithoutHeap(Device device) throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        new StoreCheck(StoreFiles.open(device), recorder).verify(1, 0);
        return recorder;
    }

    static CheckFindingRecorder ofScrub(Device device) throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        new StoreCheck(StoreFiles.open(device), recorder).scrub();
        return recorder;
    }

    @Override
    public void read(long lengthBytes) {
        readBytes.addAndGet(lengthBytes);
    }

    @Override
    public void found(Finding finding) {
        findings.add(finding);
    }

    @Override
    public void noted(String note) {
        notes.add(note);
    }
}
