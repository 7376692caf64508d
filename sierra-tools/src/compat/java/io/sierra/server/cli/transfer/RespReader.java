package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue.Array;
import io.sierra.client.resp.RespValue.Bool;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.client.resp.RespValue.Int;
import io.sierra.client.resp.RespValue.Null;
import io.sierra.client.resp.RespValue.Push;
import io.sierra.client.resp.RespValue.Text;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * @deprecated Use {@link io.sierra.client.resp.RespReader}.
 */
@Deprecated
public final class RespReader {
    private final io.sierra.client.resp.RespReader reader;

    /** Creates a reader that may read ahead in {@code in}. */
    public RespReader(InputStream in) {
        reader = new io.sierra.client.resp.RespReader(in);
    }

    public RespValue read() throws IOException {
        return convert(reader.read());
    }

    private static RespValue convert(io.sierra.client.resp.RespValue value) {
        return switch (value) {
            case Text(byte[] bytes) -> new RespValue.Text(bytes);
            case Int(long number) -> new RespValue.Int(number);
            case Bool(boolean truth) -> new RespValue.Bool(truth);
            case Null() -> new RespValue.Null();
            case Failed(String message) -> new RespValue.Failed(message);
            case Array(var elements) ->
                    new RespValue.Array(elements.stream().map(RespReader::convert).toList());
            case Push(var elements) ->
                    new RespValue.Push(elements.stream().map(RespReader::convert).toList());
            case Dictionary(var entries) -> {
                Map<String, RespValue> converted = new LinkedHashMap<>();
                entries.forEach((key, entry) -> converted.put(key, convert(entry)));
                yield new RespValue.Dictionary(converted);
            }
        };
    }
}
