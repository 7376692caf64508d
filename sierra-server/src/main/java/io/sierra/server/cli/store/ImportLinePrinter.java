package io.sierra.server.cli.store;

import static io.sierra.server.cli.store.FrameFieldFormatter.eventId;
import static io.sierra.server.cli.store.FrameFieldFormatter.metadata;
import static io.sierra.server.cli.store.FrameFieldFormatter.name;
import static io.sierra.server.cli.store.FrameFieldFormatter.partitionKey;
import static io.sierra.server.cli.store.FrameFieldFormatter.payload;
import static io.sierra.server.cli.store.FrameFieldFormatter.time;
import static io.sierra.server.cli.store.FrameFieldFormatter.writeData;

import com.fasterxml.jackson.core.JsonGenerator;
import io.sierra.server.cli.tool.JsonText;
import io.sierra.storage.check.Damage;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.io.PrintWriter;

/** Prints events in the input format of {@code import}. Only the exit code reports corruption. */
final class ImportLinePrinter implements FramePrinter {
    private final PrintWriter out;
    private final JsonGenerator json;
    private final boolean withVersions;

    /** Set {@code withVersions} if streams may have gaps: import needs them for tombstones. */
    ImportLinePrinter(PrintWriter out, boolean withVersions) throws IOException {
        this.withVersions = withVersions;
        this.out = out;
        this.json = JsonText.FACTORY.createGenerator(out);
        json.setRootValueSeparator(null);
    }

    @Override
    public void event(String file, FrameReader frame) throws IOException {
        json.writeStartObject();
        writeData(json, "stream", frame.streamIdBytes());
        writeData(json, "name", name(frame));
        json.writeNumberField("timestamp", time(frame).toEpochMilli());
        writeData(json, "payload", payload(frame));
        writeData(json, "metadata", metadata(frame));
        json.writeStringField("event_id", eventId(frame).toString());
        json.writeStringField("partition_key", partitionKey(frame).toString());
        if (withVersions) {
            json.writeNumberField("stream_version", frame.streamVersion());
        }
        json.writeEndObject();
        json.flush();
        out.println();
    }

    @Override
    public void frame(String file, FrameReader frame) {}

    @Override
    public void damage(String file, Damage damage) {}

    @Override
    public void missing(String file) {}

    @Override
    public void end(String file, long fileOffset, boolean tornTail) {}
}
