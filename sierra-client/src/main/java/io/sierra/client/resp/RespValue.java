package io.sierra.client.resp;

import java.io.IOException;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** A RESP3 value received from the server. */
public sealed interface RespValue {

    /** A simple or bulk string. */
    record Text(byte[] bytes) implements RespValue {
        /** Decodes the string as UTF-8. */
        @Override
        public String toString() {
            return new String(bytes, StandardCharsets.UTF_8);
        }
    }

    /** A RESP integer. */
    record Int(long value) implements RespValue {}

    /** A RESP boolean. */
    record Bool(boolean value) implements RespValue {}

    /** The RESP null value. */
    record Null() implements RespValue {}

    /** An array or a set. */
    record Array(List<RespValue> elements) implements RespValue {}

    /** An out-of-band message, such as a subscription event. The first element is its kind. */
    record Push(List<RespValue> elements) implements RespValue {}

    /** A RESP map with string keys. */
    record Dictionary(Map<String, RespValue> entries) implements RespValue {
        /** Returns the value of a key, or throws if the key is missing. */
        public RespValue get(String key) throws IOException {
            RespValue value = entries.get(key);
            if (value == null) {
                throw new ProtocolException("the server's reply has no field " + key);
            }
            return value;
        }

        /** Returns the string value of a key, decoded as UTF-8. */
        public String text(String key) throws IOException {
            return new String(bytes(key), StandardCharsets.UTF_8);
        }

        /** Returns the string value of a key as bytes. */
        public byte[] bytes(String key) throws IOException {
            RespValue value = get(key);
            if (value instanceof Text text) {
                return text.bytes();
            }
            throw unexpected(value);
        }

        /** Returns the integer value of a key. */
        public long number(String key) throws IOException {
            return get(key).asNumber();
        }
    }

    /** An error reply, whose message starts with the error code. */
    record Failed(String message) implements RespValue {
        /** Returns the error code, the first word of the message. */
        public String code() {
            int space = message.indexOf(' ');
            return space < 0 ? message : message.substring(0, space);
        }
    }

    /** Returns this value as an integer, or throws if it has another type. */
    default long asNumber() throws IOException {
        if (this instanceof Int number) {
            return number.value();
        }
        throw unexpected(this);
    }

    /** Returns this value as a map, or throws if it has another type. */
    default Dictionary asDictionary() throws IOException {
        if (this instanceof Dictionary dictionary) {
            return dictionary;
        }
        throw unexpected(this);
    }

    /** Returns the exception to throw for an error reply or a value of the wrong type. */
    static IOException unexpected(RespValue value) {
        return value instanceof Failed failed
                ? new RefusedException(failed.message())
                : new ProtocolException("unexpected reply: " + value);
    }

    /** Thrown if the server replied with an error. The connection remains usable. */
    final class RefusedException extends IOException {
        private static final long serialVersionUID = 1L;

        RefusedException(String message) {
            super(message);
        }
    }
}
