package io.sierra.client.resp;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.sierra.protocol.id.NodeProof;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;

/**
 * The server process that must answer at a discovered address, as a trusted node has described it.
 * An advertised address can lead to any server, so nothing else may be sent before {@link #verify}.
 *
 * @param clusterId the {@code cluster_id} in the trusted node's {@code HELLO} reply; not empty
 * @param upSinceMillis the start time of the process, from {@code INFO cluster}
 */
public record ExpectedNode(String clusterId, int index, long upSinceMillis) {
    private static final int CHALLENGE_BYTES = 16;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Thrown if the server at a discovered address gives any answer but the expected proof. */
    public static final class NotIdentifiedException extends IOException {
        private static final long serialVersionUID = 1L;

        NotIdentifiedException(int index) {
            super("the server did not prove that it is node " + index + " of the cluster");
        }
    }

    /**
     * Sends {@code EIDENTIFY} on a new connection, and checks the reply. The socket's timeout
     * applies. After an exception, the caller must close the connection.
     */
    public void verify(Socket socket) throws IOException {
        byte[] random = new byte[CHALLENGE_BYTES];
        RANDOM.nextBytes(random);
        byte[] challenge = HexFormat.of().formatHex(random).getBytes(US_ASCII);
        socket.getOutputStream().write(RespConnection.encode(List.of("EIDENTIFY", challenge)));

        // Stopping at the first wrong byte bounds the time and memory that another server can take.
        String proof = NodeProof.of(clusterId, index, upSinceMillis, challenge);
        InputStream reply = socket.getInputStream();
        for (byte expected : ("$" + proof.length() + "\r\n" + proof + "\r\n").getBytes(US_ASCII)) {
            if (reply.read() != expected) {
                throw new NotIdentifiedException(index);
            }
        }
    }
}
