package io.sierra.server.commands.server;

import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.commands.subscriptions.ClientPubSubSubscriptions;
import io.sierra.server.commands.subscriptions.ClientSubscriptionManager;
import io.sierra.server.connection.ClientSession;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.meta.StoreLineage;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** {@code HELLO [2|3] [AUTH user password] [SETNAME name]}. A rejected HELLO changes nothing. */
final class HelloCommand extends EventLoopCommand {
    @Override
    public String transactionRejectionHint() {
        return ""; // HELLO could change the protocol in the middle of EXEC's reply
    }

    /** Hides the command from the slow log, because it may contain a password. */
    @Override
    public boolean isLoggedIfSlow() {
        return false;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        if (request.count() == 1) {
            requireLogin(client);
            writeReply(client);
            return;
        }
        RespVersion version = versionOf(request);
        String name = null;
        int user = 0;
        for (int i = 2; i < request.count(); i++) {
            if (request.isKeyword(i, "AUTH") && i + 2 < request.count()) {
                user = i + 1;
                i += 2;
            } else if (request.isKeyword(i, "SETNAME") && i + 1 < request.count()) {
                i++;
                name = request.text(i);
                ClientCommand.requireName(name);
            } else {
                throw new CommandRejectedException(
                        "ERR Syntax error in HELLO option '"
                                + TextExcerpt.of(request.bytes(i))
                                + "'");
            }
        }
        boolean hasSubscriptions =
                ClientSubscriptionManager.of(client).count() > 0
                        || ClientPubSubSubscriptions.of(client).count() > 0;
        if (hasSubscriptions && version != client.session().version()) {
            throw new CommandRejectedException(
                    "ERR the protocol cannot be changed while there are subscriptions: unsubscribe"
                            + " first, or use another connection");
        }
        String newName = name;
        Runnable afterLogin = () -> applyAndReply(client, version, newName);
        if (user > 0) {
            ClientAuthenticator.of(client, request.text(user), request.bytes(user + 1), afterLogin);
        } else {
            requireLogin(client);
            afterLogin.run();
        }
    }

    private static void requireLogin(CommandDispatcher client) {
        if (client.permissions().needsLogin()) {
            throw new CommandRejectedException(client.permissions().helloAuthRequiredError());
        }
    }

    private static RespVersion versionOf(Arguments request) {
        String version = request.text(1);
        if (!version.matches("[+-]?\\d{1,18}")) {
            throw new CommandRejectedException(
                    "ERR Protocol version is not an integer or out of range");
        }
        return switch (version.replace("+", "").replaceFirst("^0+", "")) {
            case "2" -> RespVersion.RESP2;
            case "3" -> RespVersion.RESP3;
            default -> throw new CommandRejectedException("NOPROTO unsupported protocol version");
        };
    }

    private static void applyAndReply(
            CommandDispatcher client, RespVersion version, @Nullable String name) {
        client.session().setProtocolVersion(version);
        if (name != null) {
            client.session().setName(name);
        }
        writeReply(client);
    }

    /** Writes the reply. The keys are bulk strings, because redis-cli aborts on other types. */
    private static void writeReply(CommandDispatcher client) {
        ClientSession session = client.session();
        session.onHello();
        RespWriter out = client.replyWriter();
        Cluster cluster = client.node().cluster();
        out.writeMapHeader(cluster == null ? 12 : 15);
        out.writeField("server", "sierradb");
        out.writeField("version", ServerFacts.WIRE_VERSION);
        out.writeField("proto", session.version().number());
        out.writeField("id", session.id());
        out.writeField("mode", "standalone");
        out.writeField("role", "master");
        out.writeBulkString("modules");
        out.writeArrayHeader(0);
        out.writeField("peer_id", client.connectionServices().options().peerId());
        out.writeField("num_partitions", client.node().partitioning().partitionCount());
        out.writeField("time", client.commands().groups().clock().millis());
        writeLineage(client.node(), out);
        if (cluster != null) {
            out.writeField("node", cluster.nodeIndex());
            out.writeField("cluster_id", clusterIdOf(client.node()));
            out.writeField("reads", session.readsLocally() ? "local" : "current");
        }
    }

    /** A drill hides its ancestors, so that the clients of the original never follow it. */
    private static void writeLineage(Node node, RespWriter out) {
        StoreLineage lineage = node.availability().fencingReason() == null ? node.lineage() : null;
        List<UUID> ancestors = lineage == null || node.isDrill() ? List.of() : lineage.ancestors();
        out.writeField("store_id", lineage == null ? "" : lineage.id().toString());
        out.writeBulkString("store_ancestors");
        out.writeArray(ancestors, id -> out.writeBulkString(id.toString()));
    }

    /** Returns the id of the cluster that the node serves; empty if it is fenced or has none. */
    static String clusterIdOf(Node node) {
        Cluster cluster = node.cluster();
        return cluster == null || node.availability().fencingReason() != null
                ? ""
                : Objects.toString(cluster.topology().clusterId(), "");
    }
}
