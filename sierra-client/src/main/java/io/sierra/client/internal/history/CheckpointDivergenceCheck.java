package io.sierra.client.internal.history;

import io.sierra.client.DivergedException;
import io.sierra.client.RefusedException;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.consumer.EventHash;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that the store still has the events that a consumer has processed, which may be gone after
 * a restore. The store has diverged only if the leader's log ends before the {@link
 * AnchoredCheckpoint}, or has another event in place of the one that the checkpoint hashed. A
 * missing event proves nothing, because it may have expired or be unreadable. The server itself
 * rejects a subscription that starts among the sequences which a restore has skipped.
 *
 * @param consumer the subject of the error message
 * @param advice the sentence that tells the user how to recover
 */
public record CheckpointDivergenceCheck(
        RetryingCommandSender dispatcher, String consumer, String advice) {
    /** The most logs with requests in flight, so that the requests fit into the socket's buffer. */
    public static final int MAX_PIPELINED = 32;

    private static final Pattern ERROR_FIELDS = Pattern.compile("DIVERGED (partition=[^:]*):");

    /** Returns the command that reads one event without its contents. */
    public static List<Object> lookup(ScanTarget log, long number) {
        List<Object> words = log.scan(Long.toString(number), Long.toString(number));
        words.addAll(List.of("PREVIEW", 0));
        return words;
    }

    /** Returns the hash of the event in the reply to a {@link #lookup}, if there is one. */
    public static int hashIn(ScanTarget log, RespValue reply) throws IOException {
        if (reply instanceof RespValue.Dictionary page
                && page.get("events") instanceof RespValue.Array events
                && !events.elements().isEmpty()) {
            RespValue.Dictionary event = events.elements().get(0).asDictionary();
            UUID id = UUID.fromString(event.text("event_id"));
            return log.isStream()
                    ? AnchoredCheckpoint.hashInStream(id)
                    : AnchoredCheckpoint.hashOf(id, event.number("timestamp"));
        }
        return EventHash.UNKNOWN;
    }

    /** Returns true for an error after which the same request may succeed. */
    public static boolean isTemporary(RespValue reply) {
        return reply instanceof RespValue.Failed error
                && RetryingCommandSender.isRetryable(error.message());
    }

    /**
     * Checks checkpoints on an idle connection.
     *
     * @param onUnavailable receives each log that the node cannot read now
     * @return the checkpoints of the other logs, with the latest anchors that could be read
     * @throws DivergedException if a log no longer has the history before its checkpoint
     */
    public Map<ScanTarget, AnchoredCheckpoint> verify(
            RespConnection server,
            Map<ScanTarget, AnchoredCheckpoint> checkpoints,
            Consumer<ScanTarget> onUnavailable)
            throws IOException {
        // Any replica can confirm an anchor, so most checks succeed even during an election.
        Map<ScanTarget, AnchoredCheckpoint> verified = new HashMap<>();
        Map<ScanTarget, AnchoredCheckpoint> doubtful = new LinkedHashMap<>();
        Map<ScanTarget, List<RespValue>> anchors =
                ask(server, checkpoints, CheckpointDivergenceCheck::anchorLookup, onUnavailable);
        for (Map.Entry<ScanTarget, List<RespValue>> found : anchors.entrySet()) {
            ScanTarget log = found.getKey();
            AnchoredCheckpoint checkpoint = Objects.requireNonNull(checkpoints.get(log));
            boolean isConfirmed =
                    !found.getValue().isEmpty()
                            && hashIn(log, found.getValue().get(0)) == checkpoint.hash();
            (isConfirmed ? verified : doubtful).put(log, checkpoint);
        }
        for (Map.Entry<ScanTarget, List<RespValue>> found :
                ask(server, doubtful, CheckpointDivergenceCheck::fullCheck, onUnavailable)
                        .entrySet()) {
            ScanTarget log = found.getKey();
            verified.put(
                    log, judge(log, Objects.requireNonNull(doubtful.get(log)), found.getValue()));
        }
        return verified;
    }

    private static List<List<Object>> anchorLookup(ScanTarget log, AnchoredCheckpoint checkpoint) {
        return checkpoint.isAnchored() ? List.of(lookup(log, checkpoint.anchor())) : List.of();
    }

    /** Asks for the end first, which makes a lagging replica catch up with the leader. */
    private static List<List<Object>> fullCheck(ScanTarget log, AnchoredCheckpoint checkpoint) {
        List<List<Object>> commands = new ArrayList<>(List.of(log.last()));
        if (checkpoint.anchor() >= 0) {
            commands.add(lookup(log, checkpoint.anchor()));
        }
        if (!checkpoint.isAnchored()) {
            commands.add(lookup(log, checkpoint.position() - 1));
        }
        return commands;
    }

    /** Pipelines the commands of each log, and returns the replies for the available logs. */
    private static Map<ScanTarget, List<RespValue>> ask(
            RespConnection server,
            Map<ScanTarget, AnchoredCheckpoint> checkpoints,
            BiFunction<ScanTarget, AnchoredCheckpoint, List<List<Object>>> commandsOf,
            Consumer<ScanTarget> onUnavailable)
            throws IOException {
        Map<ScanTarget, List<RespValue>> available = new LinkedHashMap<>();
        List<Map.Entry<ScanTarget, AnchoredCheckpoint>> all = List.copyOf(checkpoints.entrySet());
        for (int first = 0; first < all.size(); first += MAX_PIPELINED) {
            Map<ScanTarget, Integer> sent = new LinkedHashMap<>();
            for (var log : all.subList(first, Math.min(first + MAX_PIPELINED, all.size()))) {
                List<List<Object>> commands = commandsOf.apply(log.getKey(), log.getValue());
                for (List<Object> command : commands) {
                    server.write(command);
                }
                sent.put(log.getKey(), commands.size());
            }
            server.flush();
            for (Map.Entry<ScanTarget, Integer> log : sent.entrySet()) {
                List<RespValue> replies = new ArrayList<>();
                try {
                    while (replies.size() < log.getValue()) {
                        replies.add(server.reader().read());
                    }
                } catch (SocketTimeoutException e) {
                    onUnavailable.accept(log.getKey());
                    throw e;
                }
                if (replies.stream().anyMatch(CheckpointDivergenceCheck::isTemporary)) {
                    onUnavailable.accept(log.getKey());
                } else {
                    available.put(log.getKey(), replies);
                }
            }
        }
        return available;
    }

    /**
     * Checks one checkpoint on the client's shared connections. The result fails with a {@link
     * DivergedException} if the log no longer has the history before the checkpoint.
     */
    public CompletableFuture<AnchoredCheckpoint> verify(
            ScanTarget log, AnchoredCheckpoint checkpoint) {
        CompletableFuture<List<RespValue>> replies =
                CompletableFuture.completedFuture(new ArrayList<>());
        for (List<Object> command : fullCheck(log, checkpoint)) {
            replies =
                    replies.thenCompose(earlier ->
                            send(log, command)
                                    .thenApply(reply -> {
                                        earlier.add(reply);
                                        return earlier;
                                    }));
        }
        return replies.thenApply(all -> {
            try {
                return judge(log, checkpoint, all);
            } catch (IOException e) {
                throw new UnavailableException(String.valueOf(e.getMessage()));
            }
        });
    }

    /** Sends a command. A refusal, such as a missing permission, counts as its reply. */
    public CompletableFuture<RespValue> send(ScanTarget log, List<Object> command) {
        return dispatcher
                .start(RemoteCall.read(command, log.scope(), RespReader::read))
                .exceptionally(failure -> {
                    if (failure instanceof RefusedException refusal) {
                        return new RespValue.Failed(String.valueOf(refusal.getMessage()));
                    }
                    throw new CompletionException(failure);
                });
    }

    /** Evaluates the replies to a {@link #fullCheck}. A refused command proves nothing. */
    private AnchoredCheckpoint judge(
            ScanTarget log, AnchoredCheckpoint checkpoint, List<RespValue> replies)
            throws IOException {
        String kind = log.isStream() ? "stream" : "partition";
        String name = kind + " " + (log.isStream() ? log.stream() : log.partition());
        RespValue last = replies.get(0);
        long end = last instanceof RespValue.Int number ? number.value() + 1 : 0;
        if (end < checkpoint.position() && !(last instanceof RespValue.Failed)) {
            throw diverged(
                    "is at position %d of %s, but the %s ends at %d"
                            .formatted(checkpoint.position(), name, kind, end));
        }
        int hash = checkpoint.anchor() < 0 ? EventHash.UNKNOWN : hashIn(log, replies.get(1));
        if (hash != EventHash.UNKNOWN && hash != checkpoint.hash()) {
            throw diverged(
                    "has read event %d of %s, but the %s now has another event there"
                            .formatted(checkpoint.anchor(), name, kind));
        }
        return checkpoint.isAnchored()
                ? checkpoint
                : checkpoint.advance(
                        checkpoint.position(), hashIn(log, replies.get(replies.size() - 1)));
    }

    /** Converts the server's {@code DIVERGED}, whose advice does not apply to this client. */
    public DivergedException rejected(String error) {
        Matcher fields = ERROR_FIELDS.matcher(error);
        String place = fields.lookingAt() ? " (" + fields.group(1) + ")" : "";
        return diverged("has passed events that the store no longer has" + place);
    }

    /** Returns the exception for a finding, which is a predicate about the consumer. */
    private DivergedException diverged(String finding) {
        return new DivergedException(
                "%s %s: the store was restored from a backup or is a different store. %s"
                        .formatted(consumer, finding, advice));
    }
}
