package io.sierra.cluster.clone;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.storage.clone.CloneFileInfo;
import io.sierra.storage.clone.CloneSource;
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
                new MessageWriter(2 * HEADER_BYTES)
                        .writeTypeCode(MessageKinds.CLONE_REQUEST)
                        .writeLong(number);
        switch (request) {
            case CloneRequest.Describe _ -> out.writeTypeCode(DESCRIBE);
            case CloneRequest.ListBucket list ->
                    out.writeTypeCode(LIST_BUCKET).writeVarLong(list.bucketId());
            case CloneRequest.Pin pin ->
                    out.writeTypeCode(PIN)
                            .writeLong(pin.imageId())
                            .writeList(pin.positions(), position -> out.writeVarLong(position));
            case CloneRequest.Read read ->
                    out.writeTypeCode(READ)
                            .writeLong(read.imageId())
                            .writeVarLong(read.position())
                            .writeVarLong(read.fileOffset());
            case CloneRequest.ReportCorruption report ->
                    out.writeTypeCode(REPORT_CORRUPTION)
                            .writeVarLong(report.bucketId())
                            .writeVarLong(report.segmentNumber());
            case CloneRequest.Release release ->
                    out.writeTypeCode(RELEASE).writeLong(release.imageId());
        }
        return out.toBytes();
    }

    /** Decodes what follows the request's number. */
    static CloneRequest decodeRequest(MessageReader in) {
        int code = in.readTypeCode();
        return switch (code) {
            case DESCRIBE -> new CloneRequest.Describe();
            case LIST_BUCKET -> new CloneRequest.ListBucket(in.readVarInt());
            case PIN -> new CloneRequest.Pin(in.readLong(), in.readList(in::readVarInt));
            case READ -> new CloneRequest.Read(in.readLong(), in.readVarInt(), in.readVarLong());
            case REPORT_CORRUPTION ->
                    new CloneRequest.ReportCorruption(in.readVarInt(), in.readVarInt());
            case RELEASE -> new CloneRequest.Release(in.readLong());
            default -> throw MessageReader.unknownCodeError("clone request", code);
        };
    }

    static byte[] encode(long number, CloneReply reply) {
        int payloadBytes = reply instanceof CloneReply.Chunk chunk ? chunk.bytes().remaining() : 0;
        MessageWriter out =
                new MessageWriter(HEADER_BYTES + payloadBytes)
                        .writeTypeCode(MessageKinds.CLONE_REPLY)
                        .writeLong(number);
        switch (reply) {
            case CloneReply.Offer offer -> {
                writeSource(out.writeTypeCode(OFFER), offer.source());
                out.writeList(offer.bucketBytes(), out::writeVarLong);
            }
            case CloneReply.Listing listing -> {
                writeSource(out.writeTypeCode(LISTING), listing.source());
                out.writeLong(listing.imageId());
                out.writeList(listing.files(), file -> writeFile(out, file));
                out.writeList(listing.features(), out::writeString);
                out.writeString(listing.clockState());
                out.writeList(
                        listing.checksums().entrySet(),
                        checksum ->
                                out.writeVarLong(checksum.getKey())
                                        .writeString(checksum.getValue()));
            }
            case CloneReply.Chunk chunk ->
                    out.writeTypeCode(CHUNK)
                            .writeLong(chunk.dataEnd())
                            .ensureCapacity(payloadBytes)
                            .put(chunk.bytes().duplicate());
            case CloneReply.Done _ -> out.writeTypeCode(DONE);
            case CloneReply.Rejection rejection ->
                    out.writeTypeCode(REJECTION)
                            .writeString(rejection.cause().name())
                            .writeString(rejection.reason());
        }
        return out.toBytes();
    }

    /** Decodes what follows the request's number. */
    static CloneReply decodeReply(MessageReader in) {
        int code = in.readTypeCode();
        return switch (code) {
            case OFFER -> new CloneReply.Offer(readSource(in), in.readList(in::readVarLong));
            case LISTING ->
                    new CloneReply.Listing(
                            readSource(in),
                            in.readLong(),
                            in.readList(() -> readFile(in)),
                            Set.copyOf(in.readList(in::readString)),
                            in.readString(),
                            readChecksums(in));
            case CHUNK -> new CloneReply.Chunk(in.readLong(), in.remainingBytes());
            case DONE -> new CloneReply.Done();
            case REJECTION ->
                    new CloneReply.Rejection(
                            CloneReply.Cause.valueOf(in.readString()), in.readString());
            default -> throw MessageReader.unknownCodeError("clone reply", code);
        };
    }

    private static Map<Integer, String> readChecksums(MessageReader in) {
        Map<Integer, String> checksums = new HashMap<>();
        for (int left = in.readCount(); left > 0; left--) {
            checksums.put(in.readVarInt(), in.readString());
        }
        return checksums;
    }

    private static void writeSource(MessageWriter out, CloneSource source) {
        out.writeVarLong(source.node())
                .writeLong(source.incarnation())
                .writeLong(source.storeId().getMostSignificantBits())
                .writeLong(source.storeId().getLeastSignificantBits())
                .writeVarLong(source.bucketCount());
    }

    private static CloneSource readSource(MessageReader in) {
        return new CloneSource(
                in.readVarInt(),
                in.readLong(),
                new UUID(in.readLong(), in.readLong()),
                in.readVarInt());
    }

    private static void writeFile(MessageWriter out, CloneFileInfo file) {
        out.writeString(file.name())
                .writeLong(file.version())
                .writeVarLong(file.lengthBytes())
                .writeTypeCode(file.isOpenSegment() ? 1 : 0);
    }

    private static CloneFileInfo readFile(MessageReader in) {
        return new CloneFileInfo(
                in.readString(), in.readLong(), in.readVarLong(), in.readTypeCode() == 1);
    }
}
