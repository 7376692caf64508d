package io.sierra.kafka;

import io.sierra.client.RefusedException;
import io.sierra.client.SierraException;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Classifies the errors that the Kafka connector gets from the event store, such as temporary or
 * forbidden, and translates them into messages that name the connector setting that is probably
 * wrong.
 */
final class StoreErrorTranslator {
    /** Errors that the client does not retry, but that end with an outage or a repair. */
    private static final Set<String> TEMPORARY = Set.of("READERR", "OOM");

    private StoreErrorTranslator() {}

    static boolean isTemporary(Throwable failure) {
        return failure instanceof RefusedException
                ? TEMPORARY.contains(codeOf(failure))
                : failure instanceof SierraException;
    }

    static boolean isDiverged(Throwable failure) {
        return codeOf(failure).equals("DIVERGED");
    }

    static boolean isExpired(Throwable failure) {
        return codeOf(failure).equals("EXPIRED");
    }

    /** Returns true if a node is too old to have the option {@code SINCE}. */
    static boolean isSinceUnknown(@Nullable Throwable failure) {
        return failure != null
                && codeOf(failure).equals("INVALIDARG")
                && messageOf(failure).contains("but got 'SINCE'");
    }

    /** Tells a missing rule for a prefix from a missing permission to run the command. */
    static boolean isUnreadablePrefix(@Nullable Throwable failure) {
        return failure != null
                && codeOf(failure).equals("NOPERM")
                && messageOf(failure).contains("STREAMPREFIX");
    }

    /** Attributes a failure to the setting that is most likely wrong. */
    static InvalidSettingException explain(Throwable failure) {
        String message = messageOf(failure);
        return switch (codeOf(failure)) {
            case "NOAUTH" ->
                    new InvalidSettingException(
                            SourceConfig.PASSWORD, "the store requires a password");
            case "WRONGPASS", "DENIED" ->
                    new InvalidSettingException(
                            SourceConfig.PASSWORD, "the store rejected the login: " + message);
            case "NOPERM" ->
                    new InvalidSettingException(
                            SourceConfig.USERNAME,
                            "the user needs +@read and +@connection: " + message);
            case "TLS" -> new InvalidSettingException(SourceConfig.TLS_CA, message);
            case "INVALIDARG" ->
                    new InvalidSettingException(
                            message.toLowerCase(Locale.ROOT).contains("prefix")
                                    ? SourceConfig.STREAM_PREFIXES
                                    : SourceConfig.EVENT_NAMES,
                            "the filter is invalid: " + message);
            default ->
                    new InvalidSettingException(
                            SourceConfig.ADDRESSES, "cannot read from the store: " + message);
        };
    }

    /** Returns the client's message, with settings in place of the client's builder methods. */
    static String messageOf(Throwable failure) {
        return String.valueOf(failure.getMessage())
                .replace("call tls() on the builder", "set " + SourceConfig.TLS_ENABLED)
                .replace("tls(SSLContext)", SourceConfig.TLS_KEYSTORE)
                .replace("tls(…)", SourceConfig.TLS_CA);
    }

    private static String codeOf(@Nullable Throwable failure) {
        return failure instanceof RefusedException refused ? refused.code() : "";
    }
}
