package io.sierra.tools.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.TcpProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A proxy that answers selected requests with an error, or another fixed reply. */
public final class RejectingProxy extends TcpProxy {
    private final Predicate<List<String>> rejects;
    private final String rawReply;

    RejectingProxy(InetSocketAddress server, String error, Predicate<List<String>> rejects)
            throws IOException {
        this(server, rejects, "-" + error + "\r\n");
    }

    public RejectingProxy(
            InetSocketAddress server, Predicate<List<String>> rejects, String rawReply)
            throws IOException {
        super(List.of(server));
        this.rejects = rejects;
        this.rawReply = rawReply;
        start();
    }

    /** Forwards one request at a time, so that the replies to a pipeline stay in order. */
    @Override
    protected void relay(Socket client, Socket server) throws IOException {
        RespClient upstream = new RespClient(server);
        RespReader in = new RespReader(client.getInputStream());
        while (in.read() instanceof RespValue.Array(var elements)) {
            List<String> words = elements.stream().map(Object::toString).toList();
            String reply =
                    isRejected(words) ? rawReply : upstream.call(words.toArray(String[]::new));
            client.getOutputStream().write(reply.getBytes(ISO_8859_1));
        }
    }

    /** Synchronized because the predicate may have state, which all connections share. */
    private synchronized boolean isRejected(List<String> words) {
        return rejects.test(words);
    }

    public CommandLineResult run(Path home, String... arguments) {
        return CommandLineResult.of(
                home,
                Stream.concat(Stream.of(arguments), Stream.of("--address=" + address()))
                        .toArray(String[]::new));
    }
}
