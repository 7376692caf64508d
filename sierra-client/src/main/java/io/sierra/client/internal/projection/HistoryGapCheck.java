package io.sierra.client.internal.projection;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.RefusedException;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.subscription.GapPolicy;
import io.sierra.client.internal.subscription.SubscriptionFilter;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Asks the server, before a rebuild empties a read model, whether the replay would meet a gap. */
public record HistoryGapCheck(
        RetryingCommandSender dispatcher,
        String processor,
        DeletionPolicy deletions,
        GapPolicy gaps) {
    /**
     * Checks all partitions from their first event.
     *
     * @throws ExpiredEventsException if the projection needs an expired or erased event
     */
    void run(SelectionRegistry selections, long startMillis) throws IOException {
        List<Object> options = gaps.optionsSince(startMillis);
        options.addAll(
                SubscriptionFilter.optionsOf(
                        deletions.widen(selections.prefixes()),
                        deletions.widen(selections.names())));
        String token = "";
        boolean isDone = gaps.allowsAll();
        while (!isDone) {
            RespValue.Dictionary page = poll(token, options);
            token = page.text("token");
            isDone = page.get("caught_up").equals(new RespValue.Bool(true));
        }
    }

    private RespValue.Dictionary poll(String token, List<Object> options) throws IOException {
        List<Object> words = new ArrayList<>(List.of("EFEED", "AFTER", token, "DRYRUN"));
        words.addAll(options);
        try {
            return dispatcher
                    .call(RemoteCall.waiting(words, RemoteCall.READ, RespReader::read))
                    .asDictionary();
        } catch (RefusedException e) {
            String error = String.valueOf(e.getMessage());
            if (e.code().equals("INVALIDARG")) {
                throw GapPolicy.cannotCheck(processor, error);
            }
            throw GapPolicy.isGap(error) ? gaps.failure(processor, error) : e;
        }
    }
}
