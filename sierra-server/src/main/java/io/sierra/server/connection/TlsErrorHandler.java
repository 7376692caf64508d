package io.sierra.server.connection;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes a connection after a TLS error, without logging it as an internal server error. */
final class TlsErrorHandler extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(TlsErrorHandler.class);

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a failure to close needs no handling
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
