package io.sierra.backup.continuous;

import io.sierra.backup.BackupEventSink;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.DeltaChain;
import io.sierra.backup.DeltaLog;
import io.sierra.backup.EventBackup;
import io.sierra.backup.UnreadablePartitionException;
import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.protocol.id.EventId;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Checks that a store descends from the same data as the backups in a backup target, before the
 * store may <i>take over</i> that target and write its own backups there. The store must have the
 * store id of the backups or, since a restored or grown cluster has a new id, share an event with
 * them. Only a sample of the events is compared.
 *
 * @param ends the exclusive end of each partition of the store, negative if unavailable
 */
public record BackupTargetLineageCheck(
        BackupTarget target, DeltaLog log, EventBackup.Source source, List<Long> ends) {

    /** The relation of the store to the backups. */
    public enum Verdict {
        /** The store is related to the backups, or the backups have no events. */
        SAFE,
        UNRELATED,

        /** The unrelated store has no readable events, except in system streams such as users. */
        UNRELATED_AND_EMPTY
    }

    private record Sample(int partitionId, long sequence, EventId id) {}

    /** Collects each partition's last event in a base, and its first event in the deltas. */
    private static final class Sampler implements BackupEventSink {
        private final Set<Sample> samples = new LinkedHashSet<>();
        private final Set<Integer> sampledInDeltas = new HashSet<>();

        @Override
        public void recordLastEvent(int partitionId, LastEvent last) {
            samples.add(new Sample(partitionId, last.sequence(), last.id()));
        }

        @Override
        public void addTransaction(
                int partitionId, List<EventBackup.Event> transaction, long[] nanos) {
            if (sampledInDeltas.add(partitionId)) {
                EventBackup.Event first = transaction.getFirst();
                samples.add(new Sample(partitionId, first.sequence(), first.id()));
            }
        }
    }

    public Verdict run(UUID storeId, UUID history) throws IOException {
        UUID backedUpId = target.storeId().orElse(storeId);
        if (backedUpId.equals(storeId)
                || backedUpId.equals(StoreMetadata.storeIdOfLogicalCopy(storeId))
                || isOwner(target, log, history)) {
            return Verdict.SAFE;
        }
        BackupTarget.Contents contents = target.readContents();
        boolean mayHaveEvents = !contents.problems().isEmpty();
        for (BackupManifest backup : contents.readable().reversed()) {
            Sampler sampler = new Sampler();
            try {
                sample(backup, sampler);
            } catch (CorruptBackupTargetException _) {
                mayHaveEvents = true;
            }
            for (Sample sample : sampler.samples) {
                if (isInStore(sample)) {
                    return Verdict.SAFE;
                }
            }
            mayHaveEvents |= backup.sequenceCount() > 0 || !sampler.samples.isEmpty();
        }
        if (!mayHaveEvents) {
            return Verdict.SAFE;
        }
        if (hasApplicationEvents()) {
            return Verdict.UNRELATED;
        }
        if (ends.stream().anyMatch(end -> end < 0)) {
            throw new IOException(
                    "cannot compare the store with the backups, because partitions are unavailable:"
                            + " repeat the takeover when they are back");
        }
        return Verdict.UNRELATED_AND_EMPTY;
    }

    /** Returns true if the store with this history wrote the newest base. */
    public static boolean isOwner(BackupTarget target, DeltaLog log, UUID history)
            throws IOException {
        List<String> bases = target.baseIds();
        return !bases.isEmpty()
                && log.headerIfIntact(BackupId.deltaNumberOf(bases.getLast()))
                        .filter(base -> base.history().equals(history))
                        .isPresent();
    }

    private void sample(BackupManifest backup, Sampler sampler) throws IOException {
        if (!BackupId.isBase(backup.id())) {
            sampleLastSegments(backup, sampler.samples);
            return;
        }
        DeltaChain chain = new DeltaChain(log, backup.id(), sampler);
        if (sampler.samples.isEmpty()) { // the backup started on an empty store
            long until =
                    target.baseIds().stream()
                            .filter(id -> id.compareTo(backup.id()) > 0)
                            .findFirst()
                            .map(BackupId::millisOf)
                            .orElse(Long.MAX_VALUE);
            chain.replay(until, sampler, _ -> {});
        }
    }

    /** Adds the first event in the last segment of each bucket. */
    private void sampleLastSegments(BackupManifest backup, Set<Sample> samples) throws IOException {
        for (int bucketId = 0; bucketId < backup.store().bucketCount(); bucketId++) {
            List<SegmentCopy> copies = backup.segmentsOf(bucketId);
            if (copies.isEmpty()) {
                continue;
            }
            try (FrameWalk frames =
                    target.walkFrames(copies.getLast(), backup.segmentIdOf(copies.getLast()))) {
                while (frames.nextValid()) {
                    FrameReader frame = frames.frame();
                    if (frame.kind().hasEvents() && frame.nextEvent()) {
                        samples.add(sampleOf(frame));
                        break;
                    }
                }
            } catch (StorageUnavailableException e) {
                throw e;
            } catch (IOException e) {
                throw new CorruptBackupTargetException(e);
            }
        }
    }

    private static Sample sampleOf(FrameReader frame) {
        UUID id = new UUID(frame.eventIdMostSignificantBits(), frame.eventIdLeastSignificantBits());
        return new Sample(frame.partitionId(), frame.partitionSequence(), EventId.of(id));
    }

    private boolean isInStore(Sample sample) throws IOException {
        return sample.partitionId < ends.size()
                && sample.sequence < ends.get(sample.partitionId)
                && anyMatch(
                        sample.partitionId,
                        sample.sequence,
                        sample.sequence + 1,
                        event -> event.id().equals(sample.id));
    }

    private boolean hasApplicationEvents() throws IOException {
        for (int id = 0; id < ends.size(); id++) {
            long first = 0;
            while (first < ends.get(id)) {
                long end = Math.min(2 * first + 1, ends.get(id)); // one event usually decides
                if (anyMatch(id, first, end, BackupTargetLineageCheck::isOfApplication)) {
                    return true;
                }
                first = end;
            }
        }
        return false;
    }

    private static boolean isOfApplication(EventBackup.Event event) {
        return !event.event().streamId().toString().startsWith("$");
    }

    private boolean anyMatch(
            int partitionId, long first, long end, Predicate<EventBackup.Event> condition)
            throws IOException {
        boolean[] isFound = {false};
        try {
            source.read(partitionId, first, end, event -> isFound[0] |= condition.test(event));
        } catch (UnreadablePartitionException _) {
            // The other partitions decide.
        }
        return isFound[0];
    }
}
