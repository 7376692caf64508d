package io.sierra.kafka;

import io.sierra.client.SierraClient;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.id.SystemStreamKind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Requests pages of events from the store's feed ({@code EFEED}) with the connector's filter, and
 * checks that the connector's user may read them.
 */
final class FeedRequestSender {
    /** Each page is a Kafka transaction, so large pages are faster. The server limits the bytes. */
    private static final int PAGE_EVENTS = 5_000;

    /** Shorter than the silence after which the client checks a node's health. */
    private static final int BLOCK_MILLIS = 500;

    private final SierraClient client;
    private final SourceConfig config;

    FeedRequestSender(SierraClient client, SourceConfig config) {
        this.client = client;
        this.config = config;
    }

    /**
     * Requests an empty page, which has the filter hash, the partition count, and the start that a
     * new connector gets.
     */
    CompletableFuture<FeedPage> latest() {
        return sendWithFallback(
                List.of("AFTER", "", "FROM", "LATEST"), List.of("SINCE", "FIRST", "DRYRUN"));
    }

    /** Fails with {@code NOPERM} unless the user can read all streams with these prefixes. */
    CompletableFuture<RespValue> requireAccess(List<String> prefixes) {
        List<Object> words = new ArrayList<>(List.of("FROM", "LATEST", "COUNT", 1, "ERASURES"));
        for (String prefix : prefixes) {
            // A prefix must not be empty, and only the rule for all streams covers the prefix "*".
            words.addAll(List.of("STREAMPREFIX", prefix.isEmpty() ? "*" : prefix));
        }
        return client.command("EFEED", words.toArray());
    }

    /** Requests the next page, and fails with {@code EXPIRED} at a gap that is not accepted. */
    CompletableFuture<FeedPage> completePage(SourceOffsets offsets, boolean blocks) {
        List<Object> options = optionsAfter(offsets.position());
        options.add("COMPLETE");
        if (blocks) {
            options.addAll(List.of("BLOCK", BLOCK_MILLIS));
        }
        List<Object> gapOptions = new ArrayList<>(List.of("SINCE", offsets.startMillis()));
        Instant allowedUntil = config.allowedUntil();
        if (allowedUntil != null) {
            gapOptions.addAll(List.of("ALLOWEXPIRED", allowedUntil.toEpochMilli()));
        }
        return sendWithFallback(options, gapOptions);
    }

    /** Requests the next page, which may pass any gap. */
    CompletableFuture<FeedPage> pageWithGaps(SourceOffsets offsets) {
        return sendWithFallback(
                optionsAfter(offsets.position()), List.of("SINCE", offsets.startMillis()));
    }

    private List<Object> optionsAfter(FeedToken token) {
        List<Object> options = new ArrayList<>(List.of("AFTER", token.encode()));
        options.addAll(List.of("NAME", config.consumerName(), "COUNT", PAGE_EVENTS));
        return options;
    }

    /** Repeats the request without {@code gapOptions} if a node of 0.11.0 rejects them. */
    private CompletableFuture<FeedPage> sendWithFallback(
            List<Object> options, List<Object> gapOptions) {
        List<Object> all = new ArrayList<>(gapOptions);
        all.addAll(options);
        return send(all)
                .exceptionallyCompose(failure ->
                        StoreErrorTranslator.isSinceUnknown(failure.getCause())
                                ? send(options)
                                : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<FeedPage> send(List<Object> options) {
        List<Object> words = new ArrayList<>(options);
        List<String> prefixes = config.getList(SourceConfig.STREAM_PREFIXES);
        List<String> names = new ArrayList<>(config.getList(SourceConfig.EVENT_NAMES));
        if (config.needsTombstones() && !prefixes.isEmpty()) {
            words.add("ERASURES");
        } else if (config.needsTombstones() && !names.isEmpty()) {
            names.addAll(SystemStreamKind.ERASED.eventNames()); // ERASURES needs a prefix
        }
        for (String prefix : prefixes) {
            words.addAll(List.of("STREAMPREFIX", prefix));
        }
        addList(words, "NAMES", names);
        addList(words, "FIELDS", FeedEvent.FIELDS);
        return client.command("EFEED", words.toArray()).thenApply(FeedPage::parse);
    }

    private static void addList(List<Object> words, String keyword, List<String> values) {
        if (!values.isEmpty()) {
            words.add(keyword);
            words.add(values.size());
            words.addAll(values);
        }
    }
}
