package io.sierra.server.commands.server;

import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.commands.subscriptions.ClientSubscription;
import io.sierra.server.commands.subscriptions.SubscriptionRegistry;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.ClientSession;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Inspects, names and closes client connections, as in Redis: {@code CLIENT
 * SETNAME|GETNAME|ID|SETINFO|INFO|LIST|KILL|NO-EVICT|NO-TOUCH}.
 */
final class ClientCommand extends EventLoopCommand {
    /** Limited because CLIENT LIST returns the names of all clients in one reply. */
    private static final int MAX_NAME_LENGTH = 1024;

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        switch (request.upperCaseText(1)) {
            case "SETNAME" -> {
                requireName(request.text(2));
                client.session().setName(request.text(2));
                client.replyOk();
            }
            case "GETNAME" -> getName(client);
            case "ID" -> client.replyWriter().writeInteger(client.session().id());
            case "SETINFO" -> setInfo(request, client);
            case "INFO" -> {
                ClientConnection self = client.connection();
                client.replyWriter()
                        .writeVerbatimString(
                                describe(
                                        self,
                                        subscriptionsOf(self::equals, client),
                                        client.connectionServices().metrics()));
            }
            case "LIST" -> list(request, client);
            case "KILL" -> kill(request, client);
            case "NO-EVICT", "NO-TOUCH" -> {
                if (!request.isKeyword(2, "ON") && !request.isKeyword(2, "OFF")) {
                    throw new CommandRejectedException("ERR syntax error");
                }
                client.replyOk();
            }
            default -> throw unknownSubcommand(request);
        }
    }

    static void requireName(String name) {
        requireWord("Client names", name);
    }

    private static void requireWord(String what, String value) {
        if (value.length() > MAX_NAME_LENGTH) {
            throw new CommandRejectedException(
                    "ERR " + what + " cannot have more than " + MAX_NAME_LENGTH + " characters.");
        }
        if (!value.chars().allMatch(c -> c >= '!' && c <= '~')) {
            throw new CommandRejectedException(
                    "ERR " + what + " cannot contain spaces, newlines or special characters.");
        }
    }

    private static void getName(CommandDispatcher client) {
        String name = client.session().name();
        client.replyWriter().writeBulkStringOrNull(name.isEmpty() ? null : name);
    }

    private static void setInfo(Arguments request, CommandDispatcher client) {
        String value = request.text(3);
        boolean isName = request.isKeyword(2, "LIB-NAME");
        if (!isName && !request.isKeyword(2, "LIB-VER")) {
            throw new CommandRejectedException(
                    "ERR Unrecognized option '" + TextExcerpt.of(request.bytes(2)) + "'");
        }
        requireWord(isName ? "lib-name" : "lib-ver", value);
        if (isName) {
            client.session().setLibraryName(value);
        } else {
            client.session().setLibraryVersion(value);
        }
        client.replyOk();
    }

    private static void list(Arguments request, CommandDispatcher client) {
        ClientFilter filter = filterOf(request, client);
        Map<ClientConnection, LongSummaryStatistics> subscriptions =
                subscriptionsOf(_ -> true, client);
        client.replyWriter()
                .writeVerbatimString(
                        matching(filter, client)
                                .sorted(Comparator.comparingLong(c -> c.session().id()))
                                .map(target ->
                                        describe(
                                                target,
                                                subscriptions,
                                                client.connectionServices().metrics()))
                                .collect(Collectors.joining()));
    }

    private static ClientFilter filterOf(Arguments request, CommandDispatcher client) {
        return new ClientFilter(request, client.connectionServices().access().accounts());
    }

    /** {@code KILL <ip:port>}, or {@code KILL <option> <value> …}, which returns a count. */
    private static void kill(Arguments request, CommandDispatcher client) {
        if (request.count() == 3) {
            killByAddress(request.text(2), client);
            return;
        }
        ClientFilter filter = filterOf(request, client);
        boolean skipsMe = filter.skipsMe(/* otherwise= */ true);
        List<ClientConnection> killed =
                matching(filter, client)
                        .filter(target -> !skipsMe || target != client.connection())
                        .toList();
        client.replyWriter().writeInteger(killed.size());
        killed.forEach(target -> end(target, client));
    }

    private static void killByAddress(String address, CommandDispatcher client) {
        ClientConnection found =
                client.connectionServices().connections().values().stream()
                        .filter(target ->
                                ClientConnection.formatAddress(target.remoteAddress())
                                        .equals(address))
                        .findFirst()
                        .orElseThrow(() -> new CommandRejectedException("ERR No such client"));
        client.replyOk();
        end(found, client);
    }

    /** Closes a connection. A client that kills itself still gets the reply. */
    private static void end(ClientConnection target, CommandDispatcher client) {
        if (target == client.connection()) {
            target.closeAfterReplies();
        } else {
            target.kill();
        }
    }

    private static Stream<ClientConnection> matching(
            ClientFilter filter, CommandDispatcher client) {
        return client.connectionServices().connections().values().stream().filter(filter::matches);
    }

    /** Returns each connection's number of subscriptions (count) and of events sent (sum). */
    private static Map<ClientConnection, LongSummaryStatistics> subscriptionsOf(
            Predicate<ClientConnection> isWanted, CommandDispatcher client) {
        return SubscriptionRegistry.of(client)
                .all()
                .filter(subscription -> isWanted.test(subscription.connection()))
                .collect(
                        Collectors.groupingBy(
                                ClientSubscription::connection,
                                Collectors.summarizingLong(ClientSubscription::sentEvents)));
    }

    private static String describe(
            ClientConnection client,
            Map<ClientConnection, LongSummaryStatistics> subscriptions,
            ServerMetrics metrics) {
        ClientSession session = client.session();
        String flags =
                (session.isSubscribed() ? "P" : "") + (metrics.isBlocked(session.id()) ? "b" : "");
        LongSummaryStatistics sent =
                subscriptions.getOrDefault(client, new LongSummaryStatistics());
        return ("id=" + session.id())
                + (" addr=" + ClientConnection.formatAddress(client.remoteAddress()))
                + (" laddr=" + ClientConnection.formatAddress(client.localAddress()))
                + (" fd=0 name=" + session.name())
                + (" age=" + session.ageSeconds())
                + (" idle=" + session.idleSeconds())
                + (" flags=" + (flags.isEmpty() ? "N" : flags))
                + (" db=0 sub=" + session.channelCount() + " psub=" + session.patternCount())
                + (" ssub=0 multi=" + session.queuedCommands())
                + " qbuf=0 qbuf-free=0 argv-mem=0"
                + " multi-mem=0 obl=0 oll=0 omem=0 tot-mem=0 events=r"
                + (" cmd=" + session.lastCommand())
                + (" user=" + client.permissions().userName())
                + (" subscriptions=" + sent.getCount())
                + (" sent-events=" + sent.getSum())
                + (" redir=-1 resp=" + session.version().number())
                + (" lib-name=" + session.libraryName())
                + (" lib-ver=" + session.libraryVersion())
                + "\n";
    }
}
