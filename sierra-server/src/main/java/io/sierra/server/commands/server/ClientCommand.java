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
import io.sierra.server.resp.RefusedException;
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
                client.session().name(request.text(2));
                client.replyOk();
            }
            case "GETNAME" -> getName(client);
            case "ID" -> client.reply().integer(client.session().id());
            case "SETINFO" -> setInfo(request, client);
            case "INFO" -> {
                ClientConnection self = client.connection();
                client.reply()
                        .verbatim(
                                describe(
                                        self,
                                        subscriptionsOf(self::equals, client),
                                        client.frontEnd().metrics()));
            }
            case "LIST" -> list(request, client);
            case "KILL" -> kill(request, client);
            case "NO-EVICT", "NO-TOUCH" -> {
                if (!request.is(2, "ON") && !request.is(2, "OFF")) {
                    throw new RefusedException("ERR syntax error");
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
            throw new RefusedException(
                    "ERR " + what + " cannot have more than " + MAX_NAME_LENGTH + " characters.");
        }
        if (!value.chars().allMatch(c -> c >= '!' && c <= '~')) {
            throw new RefusedException(
                    "ERR " + what + " cannot contain spaces, newlines or special characters.");
        }
    }

    private static void getName(CommandDispatcher client) {
        String name = client.session().name();
        if (name.isEmpty()) {
            client.reply().nullValue();
        } else {
            client.reply().bulk(name);
        }
    }

    private static void setInfo(Arguments request, CommandDispatcher client) {
        String value = request.text(3);
        boolean isName = request.is(2, "LIB-NAME");
        if (!isName && !request.is(2, "LIB-VER")) {
            throw new RefusedException(
                    "ERR Unrecognized option '" + TextExcerpt.of(request.bytes(2)) + "'");
        }
        requireWord(isName ? "lib-name" : "lib-ver", value);
        if (isName) {
            client.session().libraryName(value);
        } else {
            client.session().libraryVersion(value);
        }
        client.replyOk();
    }

    private static void list(Arguments request, CommandDispatcher client) {
        ClientFilter filter = filterOf(request, client);
        Map<ClientConnection, LongSummaryStatistics> subscriptions =
                subscriptionsOf(_ -> true, client);
        client.reply()
                .verbatim(
                        matching(filter, client)
                                .sorted(Comparator.comparingLong(c -> c.session().id()))
                                .map(target ->
                                        describe(
                                                target, subscriptions, client.frontEnd().metrics()))
                                .collect(Collectors.joining()));
    }

    private static ClientFilter filterOf(Arguments request, CommandDispatcher client) {
        ClientFilter filter = new ClientFilter(request, client.frontEnd().access().accounts());
        String problem = filter.problem();
        if (problem != null) {
            throw new RefusedException(problem);
        }
        return filter;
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
        client.reply().integer(killed.size());
        killed.forEach(target -> end(target, client));
    }

    private static void killByAddress(String address, CommandDispatcher client) {
        ClientConnection found =
                client.frontEnd().connections().values().stream()
                        .filter(target ->
                                ClientConnection.textOf(target.remoteAddress()).equals(address))
                        .findFirst()
                        .orElseThrow(() -> new RefusedException("ERR No such client"));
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
        return client.frontEnd().connections().values().stream().filter(filter::matches);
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
                (session.listens() ? "P" : "") + (metrics.isBlocked(session.id()) ? "b" : "");
        LongSummaryStatistics sent =
                subscriptions.getOrDefault(client, new LongSummaryStatistics());
        return ("id=" + session.id())
                + (" addr=" + ClientConnection.textOf(client.remoteAddress()))
                + (" laddr=" + ClientConnection.textOf(client.localAddress()))
                + (" fd=0 name=" + session.name())
                + (" age=" + session.ageSeconds())
                + (" idle=" + session.idleSeconds())
                + (" flags=" + (flags.isEmpty() ? "N" : flags))
                + (" db=0 sub=" + session.channels() + " psub=" + session.patterns())
                + (" ssub=0 multi=" + session.queuedCommands())
                + " qbuf=0 qbuf-free=0 argv-mem=0"
                + " multi-mem=0 obl=0 oll=0 omem=0 tot-mem=0 events=r"
                + (" cmd=" + session.lastCommand())
                + (" user=" + client.access().userName())
                + (" subscriptions=" + sent.getCount())
                + (" sent-events=" + sent.getSum())
                + (" redir=-1 resp=" + session.version().number())
                + (" lib-name=" + session.libraryName())
                + (" lib-ver=" + session.libraryVersion())
                + "\n";
    }
}
