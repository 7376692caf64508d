package io.sierra.client.resp;

import java.io.IOException;
import java.net.Socket;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;

/** Performs the client side of a TLS handshake. */
public final class TlsSockets {
    private TlsSockets() {}

    /**
     * Starts TLS on a connection that has sent nothing yet.
     *
     * @param host the name that the server's certificate must contain
     * @param trustHint the option that configures trusted authorities, for the error message
     * @throws IOException if the handshake fails or the certificate is not valid for the host
     */
    public static Socket begin(SSLContext context, Socket connected, String host, String trustHint)
            throws IOException {
        SSLSocket socket =
                (SSLSocket)
                        context.getSocketFactory()
                                .createSocket(
                                        connected,
                                        host,
                                        connected.getPort(),
                                        /* autoClose= */ true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS"); // enables host name verification
        socket.setSSLParameters(parameters);
        try {
            socket.startHandshake();
            return socket;
        } catch (SSLException e) {
            throw failureOf(e, trustHint);
        }
    }

    /** Explains a failure. Returns an {@link SSLPeerUnverifiedException} if a retry cannot help. */
    private static IOException failureOf(SSLException failure, String trustHint) {
        List<Throwable> causes = new ArrayList<>();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            causes.add(cause);
        }
        if (causes.stream().anyMatch(CertPathBuilderException.class::isInstance)) {
            return new SSLPeerUnverifiedException(
                    "the server's certificate is not signed by a trusted authority ("
                            + trustHint
                            + ")");
        }
        return causes.stream()
                .filter(CertificateException.class::isInstance)
                .findFirst()
                .<IOException>map(cause ->
                        new SSLPeerUnverifiedException(
                                "the server's certificate was rejected: " + cause.getMessage()))
                .orElseGet(() ->
                        new IOException(
                                "TLS handshake failed; check that the port uses TLS: "
                                        + failure.getMessage(),
                                failure));
    }
}
