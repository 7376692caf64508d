package io.sierra.server.commands.server;

import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.access.AccountRegistry;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Parses the filters of {@code CLIENT KILL} and {@code CLIENT LIST}: {@code ID <id> …}, {@code TYPE
 * <type>}, {@code USER <name>}, {@code ADDR <ip:port>}, {@code LADDR <ip:port>}, {@code MAXAGE
 * <seconds>} and {@code SKIPME yes|no}. A client must match all given filters.
 */
final class ClientFilter {
    private static final String SYNTAX = "ERR syntax error";

    private final Arguments request;
    private final AccountRegistry accounts;
    private final List<Predicate<ClientConnection>> conditions = new ArrayList<>();
    private @Nullable Boolean skipsMe;

    ClientFilter(Arguments request, AccountRegistry accounts) {
        this.request = request;
        this.accounts = accounts;
        int next = 2;
        while (next < request.count()) {
            if (next + 1 == request.count()) {
                throw new CommandRejectedException(SYNTAX);
            }
            next = take(next);
        }
    }

    /** Returns true if a client matches all filters except {@code SKIPME}. */
    boolean matches(ClientConnection client) {
        return conditions.stream().allMatch(condition -> condition.test(client));
    }

    /** Returns the value of {@code SKIPME}, or {@code otherwise} if it was not given. */
    boolean skipsMe(boolean otherwise) {
        return skipsMe == null ? otherwise : skipsMe;
    }

    /** Parses an option and its value, and returns the index of the next option. */
    private int take(int option) {
        String value = request.text(option + 1);
        switch (request.text(option).toUpperCase(Locale.ROOT)) {
            case "ID" -> {
                return takeIds(option + 1);
            }
            case "TYPE" -> takeType(value.toLowerCase(Locale.ROOT));
            case "USER" -> takeUser(value);
            case "ADDR" ->
                    conditions.add(
                            c -> ClientConnection.formatAddress(c.remoteAddress()).equals(value));
            case "LADDR" ->
                    conditions.add(
                            c -> ClientConnection.formatAddress(c.localAddress()).equals(value));
            case "MAXAGE" -> takeAge(value);
            case "SKIPME" -> takeSkipMe(value.toLowerCase(Locale.ROOT));
            default -> throw new CommandRejectedException(SYNTAX);
        }
        return option + 2;
    }

    private int takeIds(int first) {
        Set<Long> ids = new HashSet<>();
        int next = first;
        while (next < request.count() && isNumber(request.text(next))) {
            ids.add(Long.parseLong(request.text(next)));
            next++;
        }
        if (ids.isEmpty() || ids.contains(0L)) {
            throw new CommandRejectedException("ERR client-id should be greater than 0");
        }
        conditions.add(client -> ids.contains(client.session().id()));
        return next;
    }

    private void takeType(String type) {
        switch (type) {
            case "normal" -> conditions.add(client -> !client.session().isSubscribed());
            case "pubsub" -> conditions.add(client -> client.session().isSubscribed());
            case "master", "replica", "slave" -> conditions.add(_ -> false);
            default ->
                    throw new CommandRejectedException(
                            "ERR Unknown client type '" + TextExcerpt.of(type) + "'");
        }
    }

    private void takeUser(String name) {
        if (accounts.find(name) == null) {
            throw new CommandRejectedException("ERR No such user '" + TextExcerpt.of(name) + "'");
        }
        conditions.add(client -> client.permissions().userName().equals(name));
    }

    private void takeAge(String seconds) {
        if (isNumber(seconds)) {
            long age = Long.parseLong(seconds);
            conditions.add(client -> client.session().ageSeconds() >= age);
        } else {
            throw new CommandRejectedException("ERR maxage is not an integer or out of range");
        }
    }

    private void takeSkipMe(String answer) {
        skipsMe =
                switch (answer) {
                    case "yes" -> true;
                    case "no" -> false;
                    default -> throw new CommandRejectedException(SYNTAX);
                };
    }

    private static boolean isNumber(String text) {
        return text.matches("\\d{1,18}");
    }
}
