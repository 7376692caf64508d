/**
 * A minimal blocking client for RESP3, the Redis wire protocol that SierraDB speaks. It is the
 * lowest layer of the Java client. Start with {@link RespConnection}; {@link RespValue} represents
 * a reply.
 */
@NullMarked
package io.sierra.client.resp;

import org.jspecify.annotations.NullMarked;
