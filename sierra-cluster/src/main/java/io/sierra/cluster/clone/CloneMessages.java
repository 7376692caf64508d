package io.sierra.cluster.clone;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.storage.clone.CloneSource;
import io.sierra.storage.clone.SnapshotFileInfo;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Encodes and decodes the messages with which one node copies another node's data files. Each has a
 * kind (request or reply), the request's number, a type code, and the fields.
 */
public final class CloneMessages {
    private static final int DESCRIBE = 1;
    private static final int LIST_BUCKET = 2;
    private static final int PIN = 3;
    private static final int READ = 4;
    private static final int REPORT_CORRUPTION = 5;
    private static final int RELEASE = 6;

    private static final int OFFER = 1;
    private static final int LISTING = 2;
    private static final int CHUNK = 3;
    private static final int DONE = 4;
    private static final int REJECTION = 5;

    /** The exact length before a chunk's bytes, so that the encoded chunk needs no further copy. */
    private static final int HEADER_BYTES = 2 + 2 * Long.BYTES;

    private CloneMessages() {}

    static byte[] encode(long number, CloneRequest request) {
        MessageWriter out =
                new MessageWriter(2 * HEADER_BYTES).code(MessageKinds.CLONE_REQUEST).int64(number);
        switch (request) {
            case CloneRequest.Describe _ -> out.code(DESCRIBE);
            case CloneRequest.ListBucket list -> out.code(LIST_BUCKET).number(list.bucketId());
            case CloneRequest.Pin pin ->
                    out.code(PIN)
                            .int64(pin.imageId())
                            .list(pin.positions(), position -> out.number(position));
            case CloneRequest.Read read ->
                    out.code(READ)
                            .int64(read.imageId())
                            .number(read.position())
                            .number(read.fileOffset());
            case CloneRequest.ReportCorruption report ->
                    out.code(REPORT_CORRUPTION)
                            .number(report.bucketId())
                            .number(report.segmentNumber());
            case CloneRequest.Release release -> out.code(RELEASE).int64(release.imageId());
        }
        return out.toBytes();
    }

    /** Decodes what follows the request's number. */
    static CloneRequest decodeRequest(MessageReader in) {
        int code = in.code();
        return switch (code) {
            case DESCRIBE -> new CloneRequest.Describe();
            case LIST_BUCKET -> new CloneRequest.ListBucket(in.smallNumber());
            case PIN -> new CloneRequest.Pin(in.int64(), in.list(in::smallNumber));
            case READ -> new CloneRequest.Read(in.int64(), in.smallNumber(), in.number());
            case REPORT_CORRUPTION ->
                    new CloneRequest.ReportCorruption(in.smallNumber(), in.smallNumber());
            case RELEASE -> new CloneRequest.Release(in.int64());
            default -> throw MessageReader.unknown("clone request", code);
        };
    }

    static byte[] encode(long number, CloneReply reply) {
        int payloadBytes = reply instanceof CloneReply.Chunk chunk ? chunk.bytes().remaining() : 0;
        MessageWriter out =
                new MessageWriter(HEADER_BYTES + payloadBytes)
                        .code(MessageKinds.CLONE_REPLY)
                        .int64(number);
        switch (reply) {
            case CloneReply.Offer offer -> {
                writeSource(out.code(OFFER), offer.source());
                out.list(offer.bucketBytes(), out::number);
            }
            case CloneReply.Listing listing -> {
                writeSource(out.code(LISTING), listing.source());
                out.int64(listing.imageId());
                out.list(listing.files(), file -> writeFile(out, file));
                out.list(listing.features(), out::text);
                out.text(listing.clockState());
                out.list(
                        listing.checksums().entrySet(),
                        checksum -> out.number(checksum.getKey()).text(checksum.getValue()));
            }
            case CloneReply.Chunk chunk ->
                    out.code(CHUNK)
                            .int64(chunk.dataEnd())
                            .room(payloadBytes)
                            .put(chunk.bytes().duplicate());
            case CloneReply.Done _ -> out.code(DONE);
            case CloneReply.Rejection rejection ->
                    out.code(REJECTION).text(rejection.cause().name()).text(rejection.reason());
        }
        return out.toBytes();
    }

    /** Decodes what follows the request's number. */
    static CloneReply decodeReply(MessageReader in) {
        int code = in.code();
        return switch (code) {
            case OFFER -> new CloneReply.Offer(readSource(in), in.list(in::number));
            case LISTING ->
                    new CloneReply.Listing(
                            readSource(in),
                            in.int64(),
                            in.list(() -> readFile(in)),
                            Set.copyOf(in.list(in::text)),
                            in.text(),
                            readChecksums(in));
            case CHUNK -> new CloneReply.Chunk(in.int64(), in.rest());
            case DONE -> new CloneReply.Done();
            case REJECTION ->
                    new CloneReply.Rejection(CloneReply.Cause.valueOf(in.text()), in.text());
            default -> throw MessageReader.unknown("clone reply", code);
        };
    }

    private static Map<Integer, String> readChecksums(MessageReader in) {
        Map<Integer, String> checksums = new HashMap<>();
        for (int left = in.count(); left > 0; left--) {
            checksums.put(in.smallNumber(), in.text());
        }
        return checksums;
    }

    private static void writeSource(MessageWriter out, CloneSource source) {
        out.number(source.node())
                .int64(source.incarnation())
                .int64(source.storeId().getMostSignificantBits())
                .int64(source.storeId().getLeastSignificantBits())
                .number(source.bucketCount());
    }

    private static CloneSource readSource(MessageReader in) {
        return new CloneSource(
                in.smallNumber(), in.int64(), new UUID(in.int64(), in.int64()), in.smallNumber());
    }

    private static void writeFile(MessageWriter out, SnapshotFileInfo file) {
        out.text(file.name())
                .int64(file.version())
                .number(file.lengthBytes())
                .code(file.isOpenSegment() ? 1 : 0);
    }

    private static SnapshotFileInfo readFile(MessageReader in) {
        return new SnapshotFileInfo(in.text(), in.int64(), in.number(), in.code() == 1);
    }
}
