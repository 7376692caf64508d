package io.sierra.server.commands.feed;

import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A consumer of the group {@code g} that keeps its last token, and can poll on any connection. */
final class GroupConsumer {
    private final String name;

    /** The token that the next poll acknowledges. */
    String token = "";

    GroupConsumer(String name) {
        this.name = name;
    }

    Object[] command(Object... options) {
        return Stream.concat(
                        Stream.of("EFEED", "GROUP", "g", name, "ACK", token, "FORMAT", "JSON"),
                        Stream.of(options))
                .toArray();
    }

    Page poll(FeedClient client, Object... options) throws IOException {
        client.send(command(options));
        return receive(client);
    }

    Page receive(FeedClient client) throws IOException {
        Page page = FeedClient.pageOf(client.receive());
        token = page.token();
        return page;
    }

    /** Polls and acknowledges until an empty page is caught up; returns the events' streams. */
    List<String> drain(FeedClient client) throws IOException {
        List<String> streams = new ArrayList<>();
        Page page;
        do {
            page = poll(client, "BLOCK", 5);
            streams.addAll(page.streams());
        } while (!page.isCaughtUp() || !page.events().isEmpty());
        return streams;
    }

    /** Appends one event to each of {@code count} new streams, and returns their ids. */
    static List<String> appendStreams(FeedClient client, String prefix, int count)
            throws IOException {
        List<String> streams = IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
        for (String stream : streams) {
            client.append(stream, "E");
        }
        return streams;
    }

    /** Returns the group's entry in the reply to {@code ESUBS GROUPS}. */
    static RespReply group(FeedClient client) throws IOException {
        return client.run("ESUBS", "GROUPS").elements().getFirst();
    }

    /** Waits until the members, each written as {@code name:partitions}, are the expected ones. */
    static void awaitMembers(FeedClient client, String... expected) throws Exception {
        RealCluster.awaitValue("the members", () -> members(client), List.of(expected));
    }

    static List<String> members(FeedClient client) throws IOException {
        return group(client).get("members").elements().stream()
                .map(member -> member.get("name").text() + ":" + member.get("partitions").number())
                .toList();
    }
}
