package io.sierra.kafka;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;

/** Fails unless the user can read all selected streams, because the feed omits others silently. */
final class PermissionCheck {
    /** The end of a prefix, from the first character that is not literal in an ACL rule. */
    private static final Pattern NOT_LITERAL = Pattern.compile("[*?\\[\\\\\\s].*", Pattern.DOTALL);

    private final FeedRequestSender requests;
    private final List<String> prefixes;
    private final String user;

    PermissionCheck(FeedRequestSender requests, SourceConfig config) {
        this.requests = requests;
        this.prefixes = config.filter().prefixes().each();
        this.user = config.getString(SourceConfig.USERNAME);
    }

    /** Takes one request if the user has the permissions. */
    void run() throws InterruptedException, ExecutionException {
        if (canReadAll(prefixes)) {
            return;
        }
        List<String> unreadable = new ArrayList<>();
        for (String prefix : prefixes) {
            if (!canReadAll(List.of(prefix))) {
                unreadable.add(prefix);
            }
        }
        // A grant between the requests does not restore the events that a page has omitted.
        throw failureFor(unreadable.isEmpty() ? prefixes : unreadable);
    }

    private boolean canReadAll(List<String> some) throws InterruptedException, ExecutionException {
        try {
            requests.requireAccess(some).get();
            return true;
        } catch (ExecutionException e) {
            if (StoreErrorTranslator.isUnreadablePrefix(e.getCause())) {
                return false;
            }
            throw e;
        }
    }

    private InvalidSettingException failureFor(List<String> unreadable) {
        return new InvalidSettingException(
                SourceConfig.USERNAME,
                "the user '%s' cannot read all selected streams, so Kafka would lack their events. Run 'ACL SETUSER %s %s', or set %s to prefixes that the user can read."
                        .formatted(
                                user,
                                user,
                                unreadable.stream()
                                        .map(PermissionCheck::ruleFor)
                                        .collect(joining(" ")),
                                SourceConfig.STREAM_PREFIXES));
    }

    private static String ruleFor(String prefix) {
        return "%R~" + NOT_LITERAL.matcher(prefix).replaceFirst("") + "*";
    }
}
