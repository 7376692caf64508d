package io.sierra.client.test;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** Builds a RESP3 reply. */
final class ReplyBuilder {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    private ReplyBuilder line(char type, Object text) {
        bytes.writeBytes((type + text.toString() + "\r\n").getBytes(StandardCharsets.UTF_8));
        return this;
    }

    ReplyBuilder simple(Object text) {
        return line('+', text);
    }

    ReplyBuilder error(String text) {
        return line('-', text);
    }

    ReplyBuilder number(long number) {
        return line(':', number);
    }

    ReplyBuilder bool(boolean value) {
        return line('#', value ? "t" : "f");
    }

    ReplyBuilder nothing() {
        return line('_', "");
    }

    ReplyBuilder map(int entries) {
        return line('%', entries);
    }

    ReplyBuilder array(int elements) {
        return line('*', elements);
    }

    ReplyBuilder push(int elements) {
        return line('>', elements);
    }

    ReplyBuilder bulk(String text) {
        return bulk(text.getBytes(StandardCharsets.UTF_8));
    }

    ReplyBuilder bulk(byte[] content) {
        line('$', content.length);
        bytes.writeBytes(content);
        bytes.writeBytes(new byte[] {'\r', '\n'});
        return this;
    }

    byte[] toBytes() {
        return bytes.toByteArray();
    }
}
