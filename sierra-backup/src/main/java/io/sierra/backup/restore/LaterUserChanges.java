package io.sierra.backup.restore;

import static io.sierra.protocol.id.SystemStreamKind.Names.LOGIN_REQUIRED;
import static io.sierra.protocol.id.SystemStreamKind.Names.USER_DELETED;
import static io.sierra.protocol.id.SystemStreamKind.Names.USER_SET;
import static io.sierra.storage.read.EventFieldCopier.nameOf;
import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.backup.BackupListener;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Collects the changes to the user accounts after a recovery point, and disables these users in the
 * restored store. Their old credentials may have been revoked, and their new ones may be an
 * intruder's, so the operator decides.
 *
 * <p>A {@code UserSet} event holds a line of an ACL file: {@code user NAME on|off RULES}.
 */
final class LaterUserChanges {
    private static final String INITIAL_DEFAULT = "user default on nopass ~* &* +@all";
    private static final PartitionKey KEY = SystemStreams.USERS.defaultPartitionKey();

    /** The rules that allow or deny {@code ACL SETUSER}. */
    private static final Pattern ADMINISTRATION =
            Pattern.compile("[+-](@all|@admin|@dangerous|@slow|acl|acl\\|setuser)");

    private final Set<String> changed = new TreeSet<>();
    private final Set<String> deleted = new TreeSet<>();
    private boolean requiresLogin;

    static boolean isUserStream(StreamId stream, PartitionKey key) {
        return stream.equals(SystemStreams.USERS) && key.equals(KEY);
    }

    /** Adds an event of the user stream that the restored store lacks. */
    void add(byte[] eventName, byte[] payload) {
        String text = new String(payload, UTF_8);
        switch (new String(eventName, UTF_8)) {
            case USER_SET -> {
                changed.add(userOf(text));
                deleted.remove(userOf(text));
            }
            case USER_DELETED -> {
                changed.add(text);
                deleted.add(text);
            }
            case LOGIN_REQUIRED -> requiresLogin = true;
            default -> {}
        }
    }

    boolean isEmpty() {
        return changed.isEmpty() && !requiresLogin;
    }

    /** Appends the events that disable the users. */
    RevokedUsers applyTo(EventStore store, BackupListener listener) throws IOException {
        if (isEmpty()) {
            return RevokedUsers.NONE;
        }
        if (store.engine().failureOf(store.partitioning().partitionOf(KEY)) != null) {
            listener.onWarning(
                    "WARNING: the partition of the user accounts is offline, so the users who were changed after the recovery point stay enabled: after the repair, review the users %s"
                            .formatted(changed));
            return RevokedUsers.NONE;
        }
        Map<String, String> lines = linesIn(store);
        List<String> restored = changed.stream().filter(lines::containsKey).toList();
        boolean resetsDefault =
                restored.stream().map(lines::get).anyMatch(LaterUserChanges::isAdministrator)
                        && lines.entrySet().stream()
                                .filter(user -> !changed.contains(user.getKey()))
                                .noneMatch(user -> isAdministrator(user.getValue()));
        for (String user : restored) {
            // A store that requires a login admits this default user only with access.password.
            String rules = user.equals(RevokedUsers.DEFAULT) ? " off nopass" : " off";
            append(store, USER_SET, lines.get(user) + rules);
        }
        if (resetsDefault) {
            append(store, USER_SET, INITIAL_DEFAULT);
        }
        if (requiresLogin || resetsDefault || changed.contains(RevokedUsers.DEFAULT)) {
            append(store, LOGIN_REQUIRED, "{}");
        }
        return new RevokedUsers(
                restored.stream()
                        .filter(user -> !(resetsDefault && user.equals(RevokedUsers.DEFAULT)))
                        .toList(),
                Set.copyOf(deleted),
                changed.stream()
                        .filter(user -> !lines.containsKey(user) && !deleted.contains(user))
                        .toList(),
                resetsDefault);
    }

    /** Returns true if the user is enabled, and may run {@code ACL SETUSER}. */
    private static boolean isAdministrator(String line) {
        boolean isOn = false;
        boolean maySetUsers = false;
        for (String rule : Stream.of(line.split(" ", -1)).skip(2).toList()) {
            if (rule.equals("on") || rule.equals("off")) {
                isOn = rule.equals("on");
            } else if (ADMINISTRATION.matcher(rule).matches()) {
                maySetUsers = rule.startsWith("+");
            }
        }
        return isOn && maySetUsers;
    }

    /** Returns the line of each stored user. */
    private static Map<String, String> linesIn(EventStore store) throws IOException {
        Map<String, String> lines = new HashMap<>(Map.of(RevokedUsers.DEFAULT, INITIAL_DEFAULT));
        var _ =
                store.scanStream(
                        SystemStreams.USERS,
                        ScanRange.ascending(0, Long.MAX_VALUE),
                        Long.MAX_VALUE,
                        event -> {
                            String text = new String(payloadOf(event), UTF_8);
                            switch (new String(nameOf(event), UTF_8)) {
                                case USER_SET -> lines.put(userOf(text), text);
                                case USER_DELETED -> lines.remove(text);
                                default -> {}
                            }
                            return true;
                        });
        return lines;
    }

    private static String userOf(String line) {
        return Stream.of(line.split(" ", 3)).skip(1).findFirst().orElse("");
    }

    private static void append(EventStore store, String eventName, String text) throws IOException {
        NewEvent event =
                NewEvent.of(SystemStreams.USERS.toString(), eventName, text.getBytes(UTF_8));
        if (store.append(KEY, List.of(event)) instanceof AppendResult.Refused(Failure failure)) {
            throw new IOException("cannot disable a user who was changed later: " + failure);
        }
    }
}
