package io.sierra.server.access;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns at startup about ACL users who may not erase the contents of events, but may trim streams,
 * which permanently removes their oldest events. This may be unintended: a user defined as {@code
 * +@all -eerase} gained {@code ETRIM} and {@code XTRIM} when these commands were introduced.
 */
final class TrimPermissionWarning {
    private static final Logger LOG = LoggerFactory.getLogger(TrimPermissionWarning.class);

    private TrimPermissionWarning() {}

    static void log(Collection<Account> accounts) {
        for (Account account : accounts) {
            User user = account.user();
            List<String> allowed = Stream.of("etrim", "xtrim").filter(user::mayRun).toList();
            if (!user.mayRun("eerase") && !allowed.isEmpty()) {
                LOG.warn(
                        "user {} is denied eerase but can delete events with {}; if that is not"
                                + " intended, add -etrim -xtrim to the user's permissions",
                        user.name(),
                        String.join(" and ", allowed));
            }
        }
    }
}
