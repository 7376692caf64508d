package io.sierra.tools.remote;

import io.sierra.client.resp.RespReader;
import java.io.IOException;

/** Reads exactly one reply, which may be an error, into the form that a caller needs. */
public interface ReplyDecoder<T> {
    T read(RespReader in) throws IOException;
}
