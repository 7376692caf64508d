/**
 * A minimal blocking client for RESP3, the Redis protocol. Start with {@link
 * io.sierra.client.resp.RespConnection}.
 */
@NullMarked
package io.sierra.client.resp;

import org.jspecify.annotations.NullMarked;
