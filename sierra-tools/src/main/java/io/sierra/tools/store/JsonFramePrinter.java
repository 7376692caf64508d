package io.sierra.tools.store;

import static io.sierra.tools.store.FrameFieldFormatter.eventId;
import static io.sierra.tools.store.FrameFieldFormatter.time;
import static io.sierra.tools.store.FrameFieldFormatter.transactionId;
import static io.sierra.tools.store.FrameFieldFormatter.writeData;

import com.fasterxml.jackson.core.JsonGenerator;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SequenceJump;
import io.sierra.tools.JsonPayloads;
import java.io.IOException;
import java.io.PrintWriter;

/**
 * The JSON format of {@code sierradb dump}: one object per line, whose field {@code type}
 * identifies the kind of object.
 */
final class JsonFramePrinter implements SegmentFramePrinter {
    private final PrintWriter out;
    private final JsonGenerator json;

    JsonFramePrinter(PrintWriter out) throws IOException {
        this.out = out;
        this.json = JsonPayloads.FACTORY.createGenerator(out);
        json.setRootValueSeparator(null);
    }

    @Override
    public void frame(String file, FrameReader frame) throws IOException {
        begin("frame", file, frame.fileOffset());
        json.writeStringField("kind", frame.kind().name());
        json.writeNumberField("length", frame.lengthBytes());
        json.writeStringField("header_checksum", hex(frame.storedHeaderChecksum()));
        json.writeStringField("body_checksum", hex(frame.storedBodyChecksum()));
        json.writeNumberField("durable_end", frame.durableEndOffset());
        switch (frame.kind()) {
            case EVENTS, ERASED, TERM_START, CONFIGURATION -> {
                json.writeNumberField("partition", frame.partitionId());
                json.writeNumberField("log_index", frame.logIndex());
                json.writeNumberField("term", frame.term());
                json.writeNumberField("first_sequence", frame.firstSequence());
                json.writeNumberField("event_count", frame.eventCount());
                json.writeNumberField("watermark", frame.watermark());
                json.writeStringField("chain", hex(frame.chainDigest()));
                json.writeStringField("digest", hex(frame.digest()));
                json.writeStringField("transaction_id", transactionId(frame).toString());
                json.writeStringField("partition_key", frame.partitionKey().toString());
            }
            case CHECKPOINT -> {
                json.writeArrayFieldStart("positions");
                for (SegmentCheckpoint.Position position : frame.checkpoint()) {
                    write(position);
                }
                json.writeEndArray();
            }
            case LOST, GONE -> {
                json.writeNumberField("partition", frame.partitionId());
                json.writeNumberField("log_index", frame.logIndex());
                json.writeNumberField("last_log_index", frame.lastLogIndex());
                json.writeNumberField("term", frame.term());
                json.writeNumberField("first_sequence", frame.firstSequence());
                json.writeNumberField("end_sequence", frame.endSequence());
                if (frame.isSequenceJump()) {
                    json.writeBooleanField("jump", true);
                }
                json.writeStringField("chain", hex(frame.chainDigest()));
                json.writeStringField("digest", hex(frame.digest()));
            }
            case DURABLE_END, FILLER, REPLICAS -> {}
        }
        end();
    }

    private void write(SegmentCheckpoint.Position position) throws IOException {
        json.writeStartObject();
        json.writeNumberField("partition", position.partitionId());
        json.writeNumberField("log_index", position.lastLogIndex());
        json.writeNumberField("term", position.lastTerm());
        json.writeNumberField("next_sequence", position.nextSequence());
        json.writeNumberField("watermark", position.watermark());
        json.writeStringField("digest", hex(position.digest()));
        json.writeBooleanField("damaged", position.corrupted());
        json.writeEndObject();
    }

    @Override
    public void event(String file, FrameReader frame) throws IOException {
        begin("event", file, frame.fileOffset());
        writeData(json, "stream", frame.streamIdBytes());
        json.writeNumberField("stream_version", frame.streamVersion());
        json.writeNumberField("partition", frame.partitionId());
        json.writeNumberField("partition_sequence", frame.partitionSequence());
        json.writeStringField("event_id", eventId(frame).toString());
        json.writeStringField("time", time(frame).toString());
        writeData(json, "name", frame.nameBytes());
        writeData(json, "metadata", frame.metadataBytes());
        writeData(json, "payload", frame.payloadBytes());
        end();
    }

    @Override
    public void corruption(String file, CorruptRange corruption) throws IOException {
        begin("damage", file, corruption.start());
        json.writeNumberField("end", corruption.end());
        json.writeStringField("problem", corruption.problem());
        CorruptRange.Header lost = corruption.entryHeader();
        if (lost != null) {
            json.writeNumberField("partition", lost.partitionId());
            json.writeNumberField("last_log_index", lost.lastLogIndex());
            json.writeNumberField("first_sequence", lost.firstSequence());
            long sequences = lost.endSequence() - lost.firstSequence();
            json.writeNumberField("event_count", SequenceJump.fitsIn(sequences) ? 0 : sequences);
        }
        end();
    }

    @Override
    public void missing(String file) throws IOException {
        begin("missing", file, 0);
        end();
    }

    @Override
    public void end(String file, long fileOffset, boolean tornTail) throws IOException {
        begin("end", file, fileOffset);
        json.writeBooleanField("torn_tail", tornTail);
        end();
    }

    private void begin(String type, String file, long fileOffset) throws IOException {
        json.writeStartObject();
        json.writeStringField("type", type);
        json.writeStringField("file", file);
        json.writeNumberField("offset", fileOffset);
    }

    private void end() throws IOException {
        json.writeEndObject();
        json.flush();
        out.println();
    }

    private static String hex(int checksum) {
        return "%08x".formatted(checksum);
    }
}
