package io.sierra.tools.store;

import static io.sierra.tools.store.FrameFieldFormatter.eventId;
import static io.sierra.tools.store.FrameFieldFormatter.time;
import static io.sierra.tools.store.FrameFieldFormatter.transactionId;

import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries.Versions;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.tools.JsonPayloads;
import java.io.PrintWriter;
import java.util.Base64;

/**
 * The text format of {@code sierradb dump}: one line per record (frame) of a segment and a few per
 * event, with long data truncated.
 */
record TextFramePrinter(PrintWriter out) implements SegmentFramePrinter {
    private static final int MAX_DATA_CHARACTERS = 200;

    @Override
    public void frame(String file, FrameReader frame) {
        out.printf(
                "%s @%d %s, %d bytes, checksums %08x %08x, durable end %d",
                file,
                frame.fileOffset(),
                frame.kind(),
                frame.lengthBytes(),
                frame.storedHeaderChecksum(),
                frame.storedBodyChecksum(),
                frame.durableEndOffset());
        switch (frame.kind()) {
            case EVENTS, ERASED, TERM_START, CONFIGURATION ->
                    out.printf(
                            ", partition %d, log index %d, term %d, sequences %d to %d, watermark"
                                    + " %d, chain %08x, digest %08x, transaction %s, key %s%n",
                            frame.partitionId(),
                            frame.logIndex(),
                            frame.term(),
                            frame.firstSequence(),
                            frame.firstSequence() + frame.eventCount() - 1,
                            frame.watermark(),
                            frame.chainDigest(),
                            frame.digest(),
                            transactionId(frame),
                            frame.partitionKey());
            case CHECKPOINT -> {
                out.println();
                frame.checkpoint().forEach(this::position);
            }
            case LOST, GONE ->
                    out.printf(
                            ", partition %d, log indexes %d to %d, term %d, sequences %d to %d,"
                                    + " %s, chain %08x, digest %08x%n",
                            frame.partitionId(),
                            frame.logIndex(),
                            frame.lastLogIndex(),
                            frame.term(),
                            frame.firstSequence(),
                            frame.endSequence() - 1,
                            frame.isSequenceJump()
                                    ? "jump of a restore"
                                    : "known versions "
                                            + frame.lostStreamVersions().stream()
                                                    .mapToInt(Versions::count)
                                                    .sum(),
                            frame.chainDigest(),
                            frame.digest());
            case DURABLE_END, FILLER, REPLICAS -> out.println();
        }
    }

    private void position(SegmentCheckpoint.Position position) {
        out.printf(
                "    partition %d: log index %d, term %d, next sequence %d, watermark %d, digest"
                        + " %08x%s%n",
                position.partitionId(),
                position.lastLogIndex(),
                position.lastTerm(),
                position.nextSequence(),
                position.watermark(),
                position.digest(),
                position.corrupted() ? ", damaged" : "");
    }

    @Override
    public void event(String file, FrameReader frame) {
        out.printf(
                "    %s version %d, partition %d sequence %d, %s, %s, id %s, in %s @%d%n",
                text(frame.streamIdBytes()),
                frame.streamVersion(),
                frame.partitionId(),
                frame.partitionSequence(),
                text(frame.nameBytes()),
                time(frame),
                eventId(frame),
                file,
                frame.fileOffset());
        data("metadata", frame.metadataBytes());
        data("payload", frame.payloadBytes());
    }

    private void data(String what, byte[] bytes) {
        if (bytes.length > 0) {
            out.printf("        %s, %d bytes: %s%n", what, bytes.length, shortened(text(bytes)));
        }
    }

    private static String shortened(String text) {
        return text.length() <= MAX_DATA_CHARACTERS
                ? text
                : text.substring(0, MAX_DATA_CHARACTERS) + "…";
    }

    /** Returns the bytes as text if they are printable UTF-8, otherwise as base64. */
    private static String text(byte[] bytes) {
        return JsonPayloads.decode(bytes)
                .filter(text -> !ControlCharacters.needsEscaping(text))
                .orElseGet(() -> "base64 " + Base64.getEncoder().encodeToString(bytes));
    }

    @Override
    public void corruption(String file, CorruptRange corruption) {
        out.printf(
                "%s @%d DAMAGED up to %d: %s%n",
                file, corruption.start(), corruption.end(), corruption.problem());
        CorruptRange.Header lost = corruption.entryHeader();
        if (lost != null) {
            out.printf(
                    "    according to its header: partition %d, log index %d, sequences %d to %d%n",
                    lost.partitionId(),
                    lost.lastLogIndex(),
                    lost.firstSequence(),
                    lost.endSequence() - 1);
        }
    }

    @Override
    public void missing(String file) {
        out.println(file + " MISSING");
    }

    @Override
    public void end(String file, long fileOffset, boolean tornTail) {
        out.printf(
                "%s @%d end%s%n",
                file,
                fileOffset,
                tornTail ? ", followed by an incomplete write that was never synced" : "");
    }
}
