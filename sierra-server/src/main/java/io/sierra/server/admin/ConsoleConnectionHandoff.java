package io.sierra.server.admin;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import java.util.List;

/**
 * Hands a WebSocket connection of the web console from the admin HTTP port to the client listener,
 * which then serves it like any other RESP client.
 */
@FunctionalInterface
public interface ConsoleConnectionHandoff {
    /**
     * Adopts a connection. Called on the connection's event loop, which then gives it up.
     *
     * @param codec the handlers that translate between the connection's protocol and RESP
     */
    void adoptConnection(Channel channel, List<ChannelHandler> codec);
}
