package io.sierra.client.test;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** Builds a RESP3 reply. */
final class RespWriter {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    private RespWriter line(char type, Object text) {
        bytes.writeBytes((type + text.toString() + "\r\n").getBytes(StandardCharsets.UTF_8));
        return this;
    }

    RespWriter simple(Object text) {
        return line('+', text);
    }

    RespWriter error(String text) {
        return line('-', text);
    }

    RespWriter number(long number) {
        return line(':', number);
    }

    RespWriter bool(boolean value) {
        return line('#', value ? "t" : "f");
    }

    RespWriter nothing() {
        return line('_', "");
    }

    RespWriter map(int entries) {
        return line('%', entries);
    }

    RespWriter array(int elements) {
        return line('*', elements);
    }

    RespWriter push(int elements) {
        return line('>', elements);
    }

    RespWriter bulk(String text) {
        return bulk(text.getBytes(StandardCharsets.UTF_8));
    }

    RespWriter bulk(byte[] content) {
        line('$', content.length);
        bytes.writeBytes(content);
        bytes.writeBytes(new byte[] {'\r', '\n'});
        return this;
    }

    byte[] toBytes() {
        return bytes.toByteArray();
    }
}
