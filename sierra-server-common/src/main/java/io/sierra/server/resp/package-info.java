/**
 * The Redis protocol (RESP). Start with {@link RequestDecoder} for input and {@link RespWriter} for
 * output. The {@code …Replies} classes encode events, streams and errors.
 */
@NullMarked
package io.sierra.server.resp;

import org.jspecify.annotations.NullMarked;
