package io.sierra.server.commands.server;

import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.access.AccessControl;
import io.sierra.server.access.Account;
import io.sierra.server.access.AclRuleException;
import io.sierra.server.access.User;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** {@code ACL WHOAMI|CAT|GENPASS|LIST|USERS|GETUSER|SETUSER|DELUSER|LOAD|SAVE}, as in Redis. */
final class AclCommand extends EventLoopCommand {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int MAX_PASSWORD_BITS = 4096;
    private static final int BITS_PER_DIGIT = 4;

    /** Hides the command from the slow log, because it may contain passwords. */
    @Override
    public boolean isLoggedIfSlow() {
        return false;
    }

    @Override
    public boolean readsUsers(Arguments request) {
        return request.isKeyword(1, "LIST")
                || request.isKeyword(1, "USERS")
                || request.isKeyword(1, "GETUSER");
    }

    @Override
    protected boolean appends(Arguments request) {
        return request.isKeyword(1, "SETUSER") || request.isKeyword(1, "DELUSER");
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        AccessControl access = client.connectionServices().access();
        RespWriter out = client.replyWriter();
        switch (request.upperCaseText(1)) {
            case "WHOAMI" -> out.writeBulkString(client.permissions().userName());
            case "CAT" -> categories(request, access, out);
            case "GENPASS" -> generatePassword(request, out);
            case "LIST" ->
                    out.writeBulkStringArray(
                            access.accounts().all().stream()
                                    .map(a -> a.user().toAclLine())
                                    .toList());
            case "USERS" ->
                    out.writeBulkStringArray(
                            access.accounts().all().stream().map(Account::name).toList());
            case "GETUSER" -> describe(access.accounts().find(request.text(2)), out);
            case "SETUSER" ->
                    runBlocking(
                            client,
                            () -> {
                                access.setUser(request.text(2), request.bytesFrom(3));
                                return client::replyOk;
                            });
            case "DELUSER" ->
                    runBlocking(
                            client,
                            () -> {
                                int deleted = delete(request, access);
                                return () -> client.replyWriter().writeInteger(deleted);
                            });
            case "LOAD" ->
                    runBlocking(
                            client,
                            () -> {
                                access.loadUsersFile();
                                return client::replyOk;
                            });
            case "SAVE" ->
                    runBlocking(
                            client,
                            () -> {
                                access.saveUsersFile();
                                return client::replyOk;
                            });
            default -> throw unknownSubcommand(request);
        }
    }

    private static void categories(Arguments request, AccessControl access, RespWriter out) {
        if (request.count() == 2) {
            out.writeBulkStringArray(access.commands().categories());
            return;
        }
        Set<String> commands = access.commands().commandsInCategory(request.text(2));
        if (commands == null) {
            throw new CommandRejectedException(
                    "ERR Unknown category '" + TextExcerpt.of(request.bytes(2)) + "'");
        }
        out.writeBulkStringArray(commands);
    }

    private static void generatePassword(Arguments request, RespWriter out) {
        String text = request.count() == 2 ? "256" : request.text(2);
        int bits = text.matches("\\d{1,4}") ? Integer.parseInt(text) : 0;
        if (bits < 1 || bits > MAX_PASSWORD_BITS) {
            throw new CommandRejectedException(
                    "ERR ACL GENPASS argument must be the number of bits for the output password, a"
                            + " positive number up to "
                            + MAX_PASSWORD_BITS);
        }
        int digits = (bits + BITS_PER_DIGIT - 1) / BITS_PER_DIGIT;
        byte[] random = new byte[(digits + 1) / 2];
        RANDOM.nextBytes(random);
        out.writeBulkString(HexFormat.of().formatHex(random).substring(0, digits));
    }

    private static void describe(@Nullable Account account, RespWriter out) {
        if (account == null) {
            out.writeNull();
            return;
        }
        User user = account.user();
        List<String> flags = new ArrayList<>(List.of(user.isOn() ? "on" : "off"));
        if (user.needsNoPassword()) {
            flags.add("nopass");
        }
        out.writeMapHeader(6);
        out.writeBulkString("flags");
        out.writeSetHeader(flags.size());
        flags.forEach(out::writeBulkString);
        out.writeField("passwords", user.passwordHashes());
        out.writeField("commands", user.commandAclRules());
        out.writeField("keys", user.streamAclRules());
        out.writeField("channels", user.channelAclRules());
        out.writeBulkString("selectors");
        out.writeArrayHeader(0);
    }

    private static int delete(Arguments request, AccessControl access) throws AclRuleException {
        int deleted = 0;
        for (int i = 2; i < request.count(); i++) {
            deleted += access.deleteUser(request.text(i)) ? 1 : 0;
        }
        return deleted;
    }

    /** Changes users and returns the continuation that writes the reply. */
    private interface UserUpdate {
        Runnable run() throws AclRuleException, IOException;
    }

    /** Runs a change off the event loop, because it blocks on hashing, disks and other nodes. */
    private static void runBlocking(CommandDispatcher client, UserUpdate change) {
        client.asyncCommand()
                .beginBlocking(() -> {
                    try {
                        return change.run();
                    } catch (AclRuleException | IOException | RuntimeException e) {
                        String text = String.valueOf(e.getMessage());
                        String error = text.startsWith("OOM ") ? text : "ERR " + text;
                        return () -> client.connection().replyError(error);
                    }
                });
    }
}
