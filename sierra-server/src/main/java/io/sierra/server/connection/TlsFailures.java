package io.sierra.server.connection;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps TLS errors of a client from looking like a defect of the server. */
final class TlsFailures extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(TlsFailures.class);

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // nobody is left who would want to know
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        Throwable reason =
                cause instanceof DecoderException && cause.getCause() != null
                        ? cause.getCause()
                        : cause;
        if (reason instanceof SSLException) {
            LOG.debug(
                    "TLS connection with {} failed: {}",
                    context.channel().remoteAddress(),
                    reason.getMessage());
            context.close();
        } else {
            context.fireExceptionCaught(cause);
        }
    }
}
