package io.sierra.server.cli.cluster;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ClusterStatus.Member;
import io.sierra.server.cli.transfer.RemoteServer;
import io.sierra.server.cli.transfer.ServerInfo;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.info.ClusterInfo;
import io.sierra.server.info.Contact;
import io.sierra.server.info.NextRestart;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Asks the nodes of a cluster for its status. */
final class Inquiry {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /**
     * Timeout for the other nodes, which only add their lag and may not be reachable from here. A
     * first login by TLS takes a busy node more than a second.
     */
    private static final Duration PATIENCE_WITH_OTHERS = Duration.ofSeconds(3);

    private static final Pattern CLOCK_JUMP =
            Pattern.compile("^retention_clock_jump_ms:(-?[1-9]\\d{0,17})$", Pattern.MULTILINE);

    private final RemoteServer server;
    private final Set<Integer> unwritable = new HashSet<>();
    private final Map<Integer, ArchiveUse> archives = new TreeMap<>();
    private final Map<Integer, Long> clockJumps = new TreeMap<>();
    private final Map<Integer, String> rejections = new TreeMap<>();

    /** Nodes that responded to their last request, with a status or with an error. */
    private final Map<Integer, RemoteServer> responding = new TreeMap<>();

    /** Whether the first server gives its TLS address as that for clients; others do so, too. */
    private boolean areClientAddressesTls;

    /** Creates an inquiry that asks this server first. */
    Inquiry(RemoteServer server) {
        this.server = server;
    }

    /** Status from the first server; empty if it is alone. */
    Optional<ClusterStatus> ask() throws IOException {
        Optional<ClusterStatus> status = ask(server, PATIENCE);
        if (status.isPresent()) {
            Member asked = status.get().nodes().get(status.get().nodeIndex());
            areClientAddressesTls =
                    asked.release().tellsTlsAddress()
                            ? asked.clientAddress().equals(asked.tlsAddress())
                            : asked.clientAddress().endsWith(":" + server.address().port());
        }
        return status;
    }

    /** Where a node is asked: by TLS if the first server is, and never otherwise then. */
    Contact contactOf(Member member) {
        return server.tls() == null
                ? Contact.plain(member)
                : Contact.byTls(member, areClientAddressesTls);
    }

    /** Status from any node: the first one may be restarting. */
    Optional<ClusterStatus> askAny(ClusterStatus last) {
        List<RemoteServer> servers = new ArrayList<>(List.of(server));
        last.nodes().forEach(member -> serverOf(member).ifPresent(servers::add));
        for (RemoteServer each : servers) {
            try {
                Optional<ClusterStatus> status = ask(each, PATIENCE_WITH_OTHERS);
                if (status.isPresent()) {
                    return status;
                }
            } catch (IOException _) {
                // The next node may answer.
            }
        }
        return Optional.empty();
    }

    /** Status from all nodes that can be reached, this one first. */
    List<ClusterStatus> withOthers(ClusterStatus status) {
        List<ClusterStatus> answers = new ArrayList<>(List.of(status));
        rejections.clear();
        responding.keySet().retainAll(Set.of(status.nodeIndex()));
        for (Member member : status.nodes()) {
            if (member.takesPart() && member.index() != status.nodeIndex()) {
                serverOf(member).flatMap(other -> askOther(member, other)).ifPresent(answers::add);
            }
        }
        return answers;
    }

    private Optional<ClusterStatus> askOther(Member member, RemoteServer other) {
        try {
            return ask(other, PATIENCE_WITH_OTHERS);
        } catch (RespValue.RefusedException e) {
            rejections.put(member.index(), String.valueOf(e.getMessage()));
            responding.put(member.index(), other);
        } catch (IOException _) {
            // The node's lag stays unknown, which the report shows.
        }
        return Optional.empty();
    }

    /** Whether the next node can be restarted, given the answers of the last inquiry. */
    NextRestart nextRestart(List<ClusterStatus> before, List<ClusterStatus> now) {
        return NextRestart.of(before, now, unwritable, this::contactOf, rejections);
    }

    /** A warning if only some of the nodes that responded require a password. */
    Optional<String> passwordWarning() {
        return PasswordCheck.warning(responding, PATIENCE_WITH_OTHERS);
    }

    /** Archives of the nodes that have one, as of their last answers. */
    Map<Integer, ArchiveUse> archives() {
        return archives;
    }

    /**
     * The clock jump in milliseconds of each node that waits for {@code ERETAIN CLOCK}, as of its
     * last answer. A single server is node 0.
     */
    Map<Integer, Long> clockJumps() {
        return clockJumps;
    }

    private Optional<RemoteServer> serverOf(Member member) {
        Contact contact = contactOf(member);
        if (!contact.obstacle().isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(server.at(HostAndPort.parse(contact.address())));
        } catch (IllegalArgumentException _) {
            return Optional.empty(); // the node was never seen
        }
    }

    private Optional<ClusterStatus> ask(RemoteServer asked, Duration patience) throws IOException {
        String info = ServerInfo.ask(asked, patience, "INFO", "cluster", "persistence");
        try {
            Optional<ClusterStatus> status = ClusterInfo.parse(info);
            status.ifPresent(of -> responding.put(of.nodeIndex(), asked));
            status.map(ClusterStatus::nodeIndex)
                    .ifPresent(
                            info.contains("aof_last_write_status:err")
                                    ? unwritable::add
                                    : unwritable::remove);
            status.ifPresent(of ->
                    archives.compute(of.nodeIndex(), (_, _) -> ArchiveUse.in(info).orElse(null)));
            Matcher jump = CLOCK_JUMP.matcher(info);
            clockJumps.compute(
                    status.map(ClusterStatus::nodeIndex).orElse(0),
                    (_, _) -> jump.find() ? Long.valueOf(jump.group(1)) : null);
            return status;
        } catch (IllegalArgumentException e) {
            throw new IOException("cannot parse the reply to INFO cluster: " + e.getMessage(), e);
        }
    }
}
