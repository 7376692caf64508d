package io.sierra.kafka;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * Warns if the user cannot read all selected streams, because the feed omits such streams silently.
 * The check repeats, since a permission can be revoked while the task runs. Not thread-safe.
 */
final class PermissionCheck {
    /** The end of a prefix, from the first character that is not literal in an ACL rule. */
    private static final Pattern NOT_LITERAL = Pattern.compile("[*?\\[\\\\\\s].*", Pattern.DOTALL);

    private final FeedRequestSender requests;
    private final SourceConfig config;
    private final WarningSink warnings;
    private final OncePerMinuteLimiter throttle;
    private final Set<String> reported = new HashSet<>();

    PermissionCheck(
            FeedRequestSender requests,
            SourceConfig config,
            WarningSink warnings,
            LongSupplier nanoClock) {
        this.requests = requests;
        this.config = config;
        this.warnings = warnings;
        this.throttle = new OncePerMinuteLimiter(nanoClock);
    }

    void runIfDue() throws InterruptedException, ExecutionException {
        if (!throttle.isDue()) {
            return;
        }
        for (String prefix : config.filter().prefixes().each()) {
            if (canReadAll(prefix)) {
                reported.remove(prefix);
            } else if (reported.add(prefix)) {
                warnings.warn(messageFor(prefix));
            }
        }
        throttle.onDone();
    }

    private boolean canReadAll(String prefix) throws InterruptedException, ExecutionException {
        try {
            // A prefix must not be empty, and only the rule for all streams covers the prefix "*".
            requests.requireAccess(prefix.isEmpty() ? "*" : prefix).get();
            return true;
        } catch (ExecutionException e) {
            if (StoreErrorTranslator.isForbidden(e.getCause())) {
                return false;
            }
            throw e;
        }
    }

    private String messageFor(String prefix) {
        String user = config.getString(SourceConfig.USERNAME);
        return "The user '%s' cannot read all streams%s, so the connector skips the unreadable streams. Narrow %s, or grant the permission with 'ACL SETUSER %s %%R~%s*'. After a grant, only a reset publishes the skipped events. %s"
                .formatted(
                        user,
                        prefix.isEmpty() ? "" : " with the prefix '" + prefix + "'",
                        SourceConfig.STREAM_PREFIXES,
                        user,
                        NOT_LITERAL.matcher(prefix).replaceFirst(""),
                        SourceOffsets.RESET_REMEDY);
    }
}
