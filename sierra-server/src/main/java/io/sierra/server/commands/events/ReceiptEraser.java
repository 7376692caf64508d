package io.sierra.server.commands.events;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.read.Receipt;
import io.sierra.storage.read.ReceiptFinder;
import io.sierra.storage.read.StreamErasure;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Erases the receipts of the requests that wrote the events of an {@code EERASE}. Their tombstones
 * precede the stream's, so no crash leaves the receipts of erased events, and compaction removes
 * them no later than the events. Each receipt needs a tombstone, so one command erases a limited
 * number. All methods block.
 *
 * @param limits the requesting user's permissions, which only decide what an error may name; null
 *     if the user is unrestricted
 */
record ReceiptEraser(Node node, String user, @Nullable User limits, StreamErasure erasure) {
    private static final int MAX_RECEIPTS = 10_000;
    private static final int BATCH = 250;
    private static final int MAX_NAMED = 10;

    /**
     * What one command has achieved.
     *
     * @param remaining the next of the receipts that are not erased yet
     * @param uncheckedEvents see {@link ReceiptFinder.Result}
     */
    record Outcome(int erased, List<Receipt> remaining, long uncheckedEvents) {
        static final Outcome NOTHING = new Outcome(0, List.of(), 0);
    }

    /**
     * Stops early if too many tombstones await compaction, which leaves room for other deletions.
     */
    Outcome erase(int partitionId, long watermark) throws IOException {
        ReceiptFinder.Result found =
                new ReceiptFinder(node.reader(), partitionId, erasure, watermark)
                        .find(MAX_RECEIPTS + MAX_NAMED);
        List<Receipt> receipts = found.receipts();
        int end = Math.min(receipts.size(), MAX_RECEIPTS);
        int erased = 0;
        while (erased < end
                && (erased == 0 || !node.storeStatus().hasTooManyTombstones(partitionId))) {
            List<Receipt> batch = receipts.subList(erased, Math.min(erased + BATCH, end));
            appendTombstones(batch);
            erased += batch.size();
        }
        return new Outcome(
                erased, receipts.subList(erased, receipts.size()), found.uncheckedEvents());
    }

    private void appendTombstones(List<Receipt> receipts) {
        List<Command.Append> appends =
                receipts.stream()
                        .map(receipt -> receipt.createErasure(user))
                        .map(tombstone ->
                                new Command.Append(tombstone.partitionKey(), tombstone.event()))
                        .toList();
        for (AppendResult result : BlockingAppend.appendAll(node, appends)) {
            if (result instanceof AppendResult.Refused(Failure failure)) {
                throw new CommandRejectedException(failure);
            }
        }
    }

    /** Returns the error of a command that has erased its events, but not all of their receipts. */
    CommandRejectedException errorFor(Outcome outcome) {
        String names =
                outcome.remaining().stream()
                        .map(Receipt::streamId)
                        .filter(stream -> limits == null || limits.mayRead(stream))
                        .limit(MAX_NAMED)
                        .map(StreamId::toString)
                        .collect(Collectors.joining(", "));
        return new CommandRejectedException(
                "ERR the events of stream %s and %d of their receipts are erased, but more receipts remain%s: repeat the command%s"
                        .formatted(
                                erasure.streamId(),
                                outcome.erased(),
                                names.isEmpty() ? "" : ", such as " + names,
                                outcome.erased() < MAX_RECEIPTS
                                        ? " after compaction, because too many tombstones await it"
                                        : ""));
    }
}
