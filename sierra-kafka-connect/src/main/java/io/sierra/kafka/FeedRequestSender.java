package io.sierra.kafka;

import io.sierra.client.SierraClient;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.id.SystemStreamKind;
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

    /** Requests an empty page, whose token has the filter hash and the partition count. */
    CompletableFuture<FeedPage> latest() {
        return send("FROM", "LATEST");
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

    CompletableFuture<FeedPage> after(FeedToken token, boolean blocks) {
        List<Object> options = new ArrayList<>(List.of("AFTER", token.encode()));
        options.addAll(List.of("NAME", config.consumerName(), "COUNT", PAGE_EVENTS));
        if (blocks) {
            options.addAll(List.of("BLOCK", BLOCK_MILLIS));
        }
        return send(options.toArray());
    }

    private CompletableFuture<FeedPage> send(Object... options) {
        List<Object> words = new ArrayList<>(List.of(options));
        List<String> prefixes = config.getList(SourceConfig.STREAM_PREFIXES);
        List<String> names = new ArrayList<>(config.getList(SourceConfig.EVENT_NAMES));
        if (config.publishesDeletions() && !prefixes.isEmpty()) {
            words.add("ERASURES");
        } else if (config.publishesDeletions() && !names.isEmpty()) {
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
