package io.sierra.server.testing;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A parsed RESP reply.
 *
 * @param type the RESP type byte
 * @param text the value of a scalar, with one character per byte
 * @param elements the elements of an aggregate; alternating keys and values for a map
 */
public record RespReply(char type, String text, List<RespReply> elements) {

    public static RespReply read(RespClient client) throws IOException {
        return parse(client.readFrame());
    }

    /** Parses a string that holds exactly one frame. */
    public static RespReply parse(String frame) {
        return new Parser(frame).next();
    }

    /** Parses a string that holds any number of complete frames. */
    public static List<RespReply> parseAll(String frames) {
        Parser parser = new Parser(frames);
        List<RespReply> replies = new ArrayList<>();
        while (parser.position < frames.length()) {
            replies.add(parser.next());
        }
        return replies;
    }

    public boolean isNull() {
        return type == '_' || (type == '$' && text.equals("-1"));
    }

    /** Returns true for an error reply, whose text starts with the error code. */
    public boolean isError() {
        return type == '-';
    }

    public long number() {
        check(type == ':', "a number");
        return Long.parseLong(text);
    }

    /** Returns the value of a boolean, which RESP2 encodes as 0 or 1. */
    public boolean bool() {
        check(type == '#' || type == ':', "a boolean");
        return text.equals("t") || text.equals("1");
    }

    public String string() {
        check((type == '+' || type == '$') && !isNull(), "a string");
        return text;
    }

    /** Returns the entries of a map, which RESP2 encodes as an array of keys and values. */
    public Map<String, RespReply> map() {
        check(type == '%' || type == '*', "a map");
        Map<String, RespReply> map = new LinkedHashMap<>();
        for (int i = 0; i < elements.size(); i += 2) {
            map.put(elements.get(i).string(), elements.get(i + 1));
        }
        return map;
    }

    public RespReply get(String key) {
        return Objects.requireNonNull(map().get(key), () -> key + " is not in " + this);
    }

    public List<RespReply> events() {
        return get("events").elements();
    }

    private void check(boolean condition, String expected) {
        if (!condition) {
            throw new AssertionError("expected " + expected + ", got " + this);
        }
    }

    private static final class Parser {
        private final String frame;
        private int position;

        Parser(String frame) {
            this.frame = frame;
        }

        RespReply next() {
            int end = frame.indexOf("\r\n", position);
            char type = frame.charAt(position);
            String head = frame.substring(position + 1, end);
            position = end + 2;
            return switch (type) {
                case '$', '=' -> bulk(type, head);
                case '*', '~', '>' -> aggregate(type, Integer.parseInt(head));
                case '%' -> aggregate(type, 2 * Integer.parseInt(head));
                case '+', '-', ':', '_', '#', ',', '(' -> new RespReply(type, head, List.of());
                default -> throw new AssertionError("no frame begins with " + type);
            };
        }

        private RespReply bulk(char type, String head) {
            int length = Integer.parseInt(head);
            if (length < 0) {
                return new RespReply(type, head, List.of());
            }
            String body = frame.substring(position, position + length);
            position += length + 2;
            return new RespReply(type, body, List.of());
        }

        private RespReply aggregate(char type, int count) {
            List<RespReply> elements = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                elements.add(next());
            }
            return new RespReply(type, "", elements);
        }
    }
}
