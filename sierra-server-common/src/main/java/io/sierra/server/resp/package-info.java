/**
 * The server's codec for the Redis protocol (RESP2 and RESP3). It decodes requests, and encodes
 * replies, including events and errors. Large payloads are streamed instead of buffered. Start with
 * {@link RequestDecoder} for input and {@link RespWriter} for output.
 */
@NullMarked
package io.sierra.server.resp;

import org.jspecify.annotations.NullMarked;
