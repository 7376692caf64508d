package io.sierra.server.access;

import static io.sierra.protocol.id.SystemStreamKind.Names.LOGIN_REQUIRED;
import static io.sierra.protocol.id.SystemStreamKind.Names.LOGIN_WAIVED;
import static io.sierra.protocol.id.SystemStreamKind.Names.USER_DELETED;
import static io.sierra.protocol.id.SystemStreamKind.Names.USER_SET;
import static io.sierra.storage.read.EventFieldCopier.nameOf;
import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.read.EventView;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds the {@link UserList} from the events of {@code $users}. Not thread-safe. */
final class UserListBuilder {
    private static final Logger LOG = LoggerFactory.getLogger(UserListBuilder.class);

    private final AclFileFormat lines;
    private final Map<String, User> users;
    private boolean isLoginRequired;
    private long nextVersion;

    /** The version of the last event that may have opened the default user, or -1. */
    private long lastOpeningVersion = -1;

    UserListBuilder(AclFileFormat lines) {
        this.lines = lines;
        this.users = lines.defaultUsers();
    }

    long nextVersion() {
        return nextVersion;
    }

    UserList build() {
        return new UserList(users, isLoginRequired, nextVersion);
    }

    /**
     * Returns true if an earlier list required a login, and this one does not although no later
     * event says so. The stream has then lost events, in a repair or a recovery.
     */
    boolean hasLostLoginOf(UserList earlier) {
        return !earlier.effectiveDefault().allowsPasswordlessLogin()
                && build().effectiveDefault().allowsPasswordlessLogin()
                && lastOpeningVersion < earlier.version();
    }

    /** Applies the next event; always returns true, to continue a scan. */
    boolean onEvent(EventView event) {
        long version = event.streamVersion();
        nextVersion = version + 1;
        String text = new String(payloadOf(event), UTF_8);
        switch (new String(nameOf(event), UTF_8)) {
            case USER_SET -> set(text, version);
            case USER_DELETED -> {
                if (!text.equals(User.DEFAULT)) { // the default user always exists
                    users.remove(text);
                }
            }
            case LOGIN_REQUIRED -> isLoginRequired = true;
            case LOGIN_WAIVED -> {
                isLoginRequired = false;
                lastOpeningVersion = version;
            }
            default -> {} // older releases let clients append to $users
        }
        return true;
    }

    /** Applies a user line. An unparsable line comes from a newer release and disables the user. */
    private void set(String line, long version) {
        try {
            User user = lines.parseLine(line);
            users.put(user.name(), user);
            if (user.name().equals(User.DEFAULT)) {
                lastOpeningVersion = version;
            }
        } catch (AclRuleException e) {
            LOG.warn(
                    "cannot parse the user account in event {} of {}, so the user cannot log in on"
                            + " this node: {}",
                    version,
                    SystemStreams.USERS,
                    e.getMessage());
            String[] words = line.split(" ", 3);
            if (words.length > 1 && users.containsKey(words[1])) {
                users.put(words[1], User.blank(words[1]));
            }
        }
    }
}
