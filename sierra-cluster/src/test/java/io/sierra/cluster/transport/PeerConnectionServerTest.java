package io.sierra.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.SystemTest;
import java.io.DataInput;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.blocks.cs.BaseServer;
import org.jgroups.blocks.cs.Connection;
import org.jgroups.blocks.cs.ReceiverAdapter;
import org.jgroups.blocks.cs.TcpServer;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.DefaultSocketFactory;
import org.jgroups.util.DefaultThreadFactory;
import org.jgroups.util.SocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PeerConnectionServerTest {
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();

    private final DefaultThreadFactory threads = new DefaultThreadFactory("test", true);
    private final List<BaseServer> servers = new ArrayList<>();

    /** The one-byte messages that any server has received. */
    private final BlockingQueue<Byte> arrived = new LinkedBlockingQueue<>();

    @AfterEach
    void stopAll() {
        servers.forEach(BaseServer::stop);
    }

    @Test
    @SystemTest
    void stalledOutgoingHandshake_doesNotBlockIncomingConnection(@TempDir Path directory)
            throws Exception {
        Path key = directory.resolve("key");
        ClusterKeyFile.create(key);
        SocketFactory sockets = new DefaultSocketFactory(ClusterKeyFile.load(key));
        BaseServer server = start(new PeerConnectionServer(threads, sockets, HERE, 0));
        try (ServerSocket frozen = new ServerSocket(0, 1, HERE)) {
            int port = frozen.getLocalPort();
            threads.newThread(() -> send(server, new IpAddress(HERE, port), 1)).start();
            try (Socket _ = frozen.accept()) { // the server now waits for the TLS handshake
                BaseServer node = new TcpServer(threads, sockets, HERE, 0, 0, HERE, port, 0);
                send(start(node.usePeerConnections(true)), server.localAddress(), 2);
                assertArrives(2);
            }
        }
    }

    @Test
    void silentIncomingConnections_doNotBlockOtherNodes() throws Exception {
        BaseServer server = start(plain());
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i < 150; i++) {
                silent.add(new Socket(HERE, ((IpAddress) server.localAddress()).getPort()));
            }
            send(start(plain()), server.localAddress(), 1);
            assertArrives(1);
        } finally {
            for (Socket caller : silent) {
                caller.close();
            }
        }
    }

    @Test
    void simultaneousConnects_keepTheSameConnectionOnBothNodes() throws Exception {
        BaseServer one = start(plain());
        BaseServer other = start(plain());
        for (int round = 0; round < 20; round++) {
            CountDownLatch both = new CountDownLatch(2);
            Thread call = threads.newThread(() -> callWith(both, other, one));
            call.start();
            callWith(both, one, other);
            call.join();

            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(15);
            while (hasAccepted(one, other) == hasAccepted(other, one)) {
                assertThat(System.nanoTime()).isLessThan(deadline);
                Thread.sleep(1);
            }
            one.clearConnections(false);
            other.clearConnections(false);
        }
    }

    private static void callWith(CountDownLatch both, BaseServer server, BaseServer peer) {
        both.countDown();
        try {
            both.await();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        send(server, peer.localAddress(), 1);
    }

    /** Returns true if the server's connection to the peer was opened by that peer. */
    private static boolean hasAccepted(BaseServer server, BaseServer peer) throws Exception {
        Connection used = ((PeerConnectionServer) server).getConnection(peer.localAddress());
        return server.localAddress().equals(used.localAddress());
    }

    private PeerConnectionServer plain() throws Exception {
        return new PeerConnectionServer(threads, new DefaultSocketFactory(), HERE, 0);
    }

    private BaseServer start(BaseServer server) throws Exception {
        servers.add(server);
        server.receiver(
                new ReceiverAdapter() {
                    @Override
                    public void receive(Address sender, DataInput in, int length)
                            throws IOException {
                        arrived.add(in.readByte());
                    }
                });
        server.start();
        return server;
    }

    private static void send(BaseServer from, Address to, int message) {
        try {
            from.send(to, new byte[] {(byte) message}, 0, 1);
        } catch (Exception _) {
            // expected when sending to the frozen node
        }
    }

    private void assertArrives(int message) throws InterruptedException {
        assertThat(arrived.poll(15, TimeUnit.SECONDS)).isEqualTo((byte) message);
    }
}
