package io.sierra.server.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/** Sends the same commands to a standalone node and a cluster node, and compares the replies. */
final class ReplyComparator implements AutoCloseable {
    /** Matches server-generated ids and times. Commands use version 3 UUIDs and older times. */
    private static final Pattern SERVER_GENERATED =
            Pattern.compile(
                    "\\p{XDigit}{8}-\\p{XDigit}{4}-[47]\\p{XDigit}{3}-\\p{XDigit}{4}-\\p{XDigit}{12}"
                        + "|\\b(?!1700|1699)[12]\\d{12}\\b");

    private final RespClient standalone;
    private final RespClient clustered;

    /** Takes ownership of both connections, and logs in. */
    ReplyComparator(RespClient standalone, RespClient clustered, int protocol, String user)
            throws IOException {
        this.standalone = standalone;
        this.clustered = clustered;
        for (RespClient client : List.of(standalone, clustered)) {
            assertThat(client.call("HELLO", "" + protocol, "AUTH", user, "any"))
                    .doesNotStartWith("-");
        }
    }

    /** Pipelines commands to both servers, asserts that the replies are equal, and returns them. */
    List<String> compare(List<String> commands) throws IOException {
        send(commands);
        List<String> replies = new ArrayList<>();
        for (int i = 0; i < commands.size(); i++) {
            String expected = comparable(RespReply.read(standalone));
            assertThat(comparable(RespReply.read(clustered)))
                    .as("command %d, %s, of%n%s%n", i, commands.get(i), String.join("\n", commands))
                    .isEqualTo(expected);
            replies.add(expected);
        }
        return replies;
    }

    /** Subscribes, and compares the pushes until the subscription has caught up. */
    void comparePushes(String subscription) throws IOException {
        if (!compare(List.of(subscription)).getFirst().startsWith("-")) {
            assertThat(pushes(clustered)).as(subscription).isEqualTo(pushes(standalone));
        }
    }

    private static List<String> pushes(RespClient client) throws IOException {
        List<String> pushes = new ArrayList<>();
        RespReply push;
        do {
            push = RespReply.read(client);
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
        standalone.sendRaw(requests.toString());
        clustered.sendRaw(requests.toString());
    }

    /** Formats a reply as text, masking the values that legitimately differ. */
    static String comparable(RespReply reply) {
        List<RespReply> elements = reply.elements();
        if (elements.isEmpty()) {
            return reply.type()
                    + SERVER_GENERATED.matcher(RespClient.textOf(reply.text())).replaceAll("…");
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
        standalone.close();
        clustered.close();
    }
}
