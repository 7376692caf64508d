package io.sierra.server.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Feeds bytes to a decoder and collects the decoded requests. */
final class DecoderDriver {
    private final RequestDecoder decoder;
    private final ByteBuf unread = Unpooled.buffer();
    private final List<Arguments> requests = new ArrayList<>();

    DecoderDriver(RespLimits limits) {
        this(limits, RequestMemoryBudget.UNLIMITED);
    }

    DecoderDriver(RespLimits limits, RequestMemoryBudget memory) {
        decoder = new RequestDecoder(limits, memory);
    }

    static DecoderDriver of(String text) throws ProtocolException {
        return new DecoderDriver(RespLimits.DEFAULT).feed(text);
    }

    /** Feeds text in which each character represents one byte. */
    DecoderDriver feed(String text) throws ProtocolException {
        return feed(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    DecoderDriver feed(byte[] bytes) throws ProtocolException {
        unread.writeBytes(bytes);
        Arguments request = decoder.decode(unread);
        while (request != null) {
            requests.add(request);
            request = decoder.decode(unread);
        }
        unread.discardReadBytes();
        return this;
    }

    DecoderDriver feedByteByByte(String text) throws ProtocolException {
        for (int i = 0; i < text.length(); i++) {
            feed(text.substring(i, i + 1));
        }
        return this;
    }

    DecoderDriver rejectPartialRequest() {
        decoder.rejectPartialRequest();
        return this;
    }

    List<Arguments> requests() {
        return requests;
    }

    /** Returns the elements of all requests, with one character per byte. */
    List<List<String>> words() {
        return requests.stream().map(DecoderDriver::wordsOf).toList();
    }

    int unreadBytes() {
        return unread.readableBytes();
    }

    boolean isInsideRequest() {
        return decoder.hasPartialRequest();
    }

    private static List<String> wordsOf(Arguments request) {
        List<String> words = new ArrayList<>();
        for (int i = 0; i < request.count(); i++) {
            words.add(new String(request.bytes(i), StandardCharsets.ISO_8859_1));
        }
        return words;
    }
}
