package io.sierra.server.admin;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import java.util.List;

/** Adopts connections that the admin port accepted, and serves them as RESP clients. */
@FunctionalInterface
public interface ClientEntrance {
    /**
     * Adopts a connection. Called on the connection's event loop, which then gives it up.
     *
     * @param codec the handlers that translate between the connection's protocol and RESP
     */
    void takeOver(Channel channel, List<ChannelHandler> codec);
}
