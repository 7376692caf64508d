package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.CommittedEventsModel.violation;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.storage.testing.StoredEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A simulated client's transaction, retried with the same ids until its outcome is known. */
final class SimulatedAppend {
    private final int number;
    private final int partitionId;
    private final Command.Write command;
    private final List<Attempt> attempts = new ArrayList<>();
    private AppendResult.@Nullable Appended appended;
    private @Nullable Failure rejection;

    /** Whether the append was rejected while no other attempt could still store it. */
    private boolean isAbsent;

    long nextTryNanos;

    final class Attempt {
        final SimulatedProcess process;

        /** Highest version of the first event's stream that any client had been told. */
        final long knownVersion;

        /** Whether all earlier attempts had been answered when this one was sent. */
        private final boolean isAlone = !isInFlight();

        private boolean isAnswered;

        private Attempt(SimulatedProcess process, long knownVersion) {
            this.process = process;
            this.knownVersion = knownVersion;
        }

        /** Records that the node has replied, although the reply may still be lost. */
        void answered() {
            if (isAnswered) {
                throw violation("append %d got two answers", number);
            }
            isAnswered = true;
        }

        private boolean isOpen() {
            return !isAnswered && !process.isDown();
        }
    }

    SimulatedAppend(int number, int partitionId, Command.Write command) {
        this.number = number;
        this.partitionId = partitionId;
        this.command = command;
    }

    int number() {
        return number;
    }

    int partitionId() {
        return partitionId;
    }

    Command.Write command() {
        return command;
    }

    Attempt attempt(SimulatedProcess process, long knownVersion) {
        Attempt attempt = new Attempt(process, knownVersion);
        attempts.add(attempt);
        return attempt;
    }

    /** Returns true if the client knows the outcome. */
    boolean isDone() {
        return appended != null || rejection != null;
    }

    boolean isStored() {
        return appended != null;
    }

    /** Returns true if any attempt is still in flight. */
    boolean isInFlight() {
        return attempts.stream().anyMatch(Attempt::isOpen);
    }

    /** Handles the reply to an attempt; earlier attempts may already have been answered. */
    void onAnswer(Attempt attempt, AppendResult result) {
        switch (result) {
            case AppendResult.Appended stored -> onStored(stored);
            case AppendResult.Refused(Failure failure) -> onRejected(attempt, failure);
        }
    }

    private void onStored(AppendResult.Appended stored) {
        if (appended != null && !appended.equals(stored)) {
            throw violation("append %d was told %s and %s", number, appended, stored);
        }
        if (rejection != null && isAbsent) {
            throw violation("append %d was told %s and %s", number, rejection, stored);
        }
        appended = stored;
    }

    private void onRejected(Attempt attempt, Failure failure) {
        switch (failure) {
            case Failure.WrongExpectedVersion wrong -> {
                if (wrong.expected().isMetBy(wrong.actual())
                        || wrong.actual().streamVersion() < attempt.knownVersion) {
                    throw violation(
                            "append %d was refused with %s when %d was known",
                            number, wrong, attempt.knownVersion);
                }
                if (!isDone()) {
                    rejection = failure;
                    isAbsent = attempt.isAlone && attempts.getLast() == attempt;
                }
            }
            case Failure.InvalidArgument _,
                    Failure.EventIdConflict _,
                    Failure.PartitionKeyConflict _,
                    Failure.TransactionTooLarge _,
                    Failure.NoSuchPartition _ ->
                    throw violation("append %d was refused with %s", number, failure);
            default -> {} // retriable
        }
    }

    /** Checks the replies that the client received against the finally committed events. */
    void check(CommittedEventsModel confirmed) {
        List<NewEvent> events = command.events();
        List<StoredEvent> found =
                events.stream()
                        .map(event -> confirmed.find(Objects.requireNonNull(event.id())))
                        .filter(Objects::nonNull)
                        .toList();
        if (found.isEmpty()) {
            if (appended != null) {
                throw violation("append %d is lost: %s", number, appended);
            }
            return;
        }
        if (appended == null && rejection != null && isAbsent) {
            throw violation("append %d is there, and was refused: %s", number, rejection);
        }
        if (found.size() < events.size()) {
            throw violation("append %d is there in part: %s", number, found);
        }
        for (int i = 0; i < events.size(); i++) {
            check(events.get(i), found.get(i), found.getFirst().partitionSequence() + i);
            AppendResult.Appended told = appended;
            if (told != null && !isAsTold(found.get(i), told, i)) {
                throw violation("append %d was told %s, but is %s", number, told, found.get(i));
            }
        }
    }

    private void check(NewEvent event, StoredEvent stored, long sequence) {
        boolean isMet =
                event.expectedVersion().isMetBy(new CurrentVersion(stored.streamVersion() - 1));
        if (!isMet
                || stored.partitionSequence() != sequence
                || !(stored.isErased() || stored.hasContentOf(event))) {
            throw violation("append %d of %s is stored as %s", number, event, stored);
        }
    }

    private static boolean isAsTold(StoredEvent stored, AppendResult.Appended told, int i) {
        AppendedEvent event = told.events().get(i);
        return stored.partitionId() == told.partitionId()
                && stored.partitionSequence() == told.firstPartitionSequence() + i
                && stored.id().equals(event.id())
                && stored.streamId().equals(event.streamId().toString())
                && stored.streamVersion() == event.streamVersion();
    }

    @Override
    public String toString() {
        return "append %d to partition %d: %s %s"
                .formatted(number, partitionId, command.events().size(), appended);
    }
}
