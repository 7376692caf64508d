package io.sierra.server.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.Reply;
import io.sierra.server.testing.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/** Connections to a lone node and to a node of a cluster, which have to get the same replies. */
final class Twins implements AutoCloseable {
    /** Ids and times that a server has chosen; those in commands are of version 3, and older. */
    private static final Pattern CHOSEN =
            Pattern.compile(
                    "\\p{XDigit}{8}-\\p{XDigit}{4}-[47]\\p{XDigit}{3}-\\p{XDigit}{4}-\\p{XDigit}{12}"
                        + "|\\b(?!1700|1699)[12]\\d{12}\\b");

    private final RespClient lone;
    private final RespClient clustered;

    /** Takes two connections over, and logs in. */
    Twins(RespClient lone, RespClient clustered, int protocol, String user) throws IOException {
        this.lone = lone;
        this.clustered = clustered;
        for (RespClient client : List.of(lone, clustered)) {
            assertThat(client.call("HELLO", "" + protocol, "AUTH", user, "any"))
                    .doesNotStartWith("-");
        }
    }

    /** Sends commands in one pipeline; returns the replies, which are the same. */
    List<String> compare(List<String> commands) throws IOException {
        send(commands);
        List<String> replies = new ArrayList<>();
        for (int i = 0; i < commands.size(); i++) {
            String expected = comparable(Reply.read(lone));
            assertThat(comparable(Reply.read(clustered)))
                    .as("command %d, %s, of%n%s%n", i, commands.get(i), String.join("\n", commands))
                    .isEqualTo(expected);
            replies.add(expected);
        }
        return replies;
    }

    /** Subscribes, and compares the pushes until the subscription has caught up. */
    void comparePushes(String subscription) throws IOException {
        if (!compare(List.of(subscription)).getFirst().startsWith("-")) {
            assertThat(pushes(clustered)).as(subscription).isEqualTo(pushes(lone));
        }
    }

    private static List<String> pushes(RespClient client) throws IOException {
        List<String> pushes = new ArrayList<>();
        Reply push;
        do {
            push = Reply.read(client);
            pushes.add(comparable(push));
        } while (!push.elements().getFirst().text().equals("caughtup"));
        return pushes;
    }

    private void send(List<String> commands) throws IOException {
        StringBuilder requests = new StringBuilder();
        for (String command : commands) {
            String bytes = new String(command.getBytes(UTF_8), ISO_8859_1);
            requests.append(RespClient.request(bytes.split(" ")));
        }
        lone.sendRaw(requests.toString());
        clustered.sendRaw(requests.toString());
    }

    /** A reply as text, without what has to differ. */
    private static String comparable(Reply reply) {
        List<Reply> elements = reply.elements();
        if (elements.isEmpty()) {
            return reply.type() + CHOSEN.matcher(RespClient.textOf(reply.text())).replaceAll("…");
        }
        StringJoiner text = new StringJoiner(" ", reply.type() + "[", "]");
        for (int i = 0; i < elements.size(); i++) {
            String before = i == 0 ? "" : elements.get(i - 1).text();
            if (!elements.get(i).text().equals("leader")
                    && !before.equals("leader")
                    && !before.equals("transaction_id")) {
                text.add(comparable(elements.get(i)));
            }
        }
        return text.toString();
    }

    @Override
    public void close() throws IOException {
        lone.close();
        clustered.close();
    }
}
