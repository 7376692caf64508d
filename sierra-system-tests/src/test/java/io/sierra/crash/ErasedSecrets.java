package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Erased events with a payload that is easy to find in uncompressed files. */
final class ErasedSecrets {
    private static final int TIMEOUT_SECONDS = 90;
    private static final int POLL_MILLIS = 100;

    /** Enough streams to reach every bucket. */
    private static final List<String> STREAMS =
            IntStream.range(0, 8).mapToObj(i -> "customer-" + i).toList();

    private final String payload = "secret " + UUID.randomUUID();

    void append(FailoverClient client) throws InterruptedException {
        for (String stream : STREAMS) {
            client.callWithRetry(List.of("EAPPEND", stream, "Registered", payload));
        }
    }

    void erase(FailoverClient client) throws InterruptedException {
        for (String stream : STREAMS) {
            client.callWithRetry(List.of("EERASE", stream, "-", "+"));
        }
    }

    void requireUnreadable(FailoverClient client) throws IOException, InterruptedException {
        for (String stream : STREAMS) {
            RespValue page = client.callWithRetry(List.of("ESCAN", stream, "-", "+"));
            require(!Replies.eventsOf(page).isEmpty(), "%s is missing", stream);
            require(!page.toString().contains(payload), "%s is readable: %s", stream, page);
        }
    }

    void requireIncomplete(FailoverClient client, ClusterNode node)
            throws IOException, InterruptedException {
        require(!isComplete(client, node), "EERASED overlooks the files of %s", node);
    }

    /** Waits until {@code EERASED} reports completion, and then searches the node's files. */
    void awaitRemoval(FailoverClient client, ClusterNode node)
            throws IOException, InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(TIMEOUT_SECONDS);
        while (!isComplete(client, node)) {
            require(!deadline.isExpired(), "%s has not completed the erasure", node);
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        require(!areIn(node.data()), "the files of %s contain an erased payload", node);
    }

    private static boolean isComplete(FailoverClient client, ClusterNode node)
            throws IOException, InterruptedException {
        for (String stream : STREAMS) {
            for (Dictionary report :
                    Replies.mapsOf(client.callWithRetry(List.of("EERASED", stream)))) {
                if (report.number("node") == node.index()
                        && !report.get("waiting").equals(new RespValue.Int(0))) {
                    return false;
                }
            }
        }
        return true;
    }

    boolean areIn(Path directory) {
        return DirectoryTreeUtils.filesIn(directory).stream().anyMatch(this::hasPayload);
    }

    private boolean hasPayload(Path file) {
        try {
            return Files.readString(file, ISO_8859_1).contains(payload);
        } catch (NoSuchFileException _) {
            return false; // the server has deleted the file since the listing
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
