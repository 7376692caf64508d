package io.sierra.server.info;

import io.sierra.cluster.Node;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;

/** The text of {@code INFO} in the shape and under the names that monitoring tools look for. */
public final class InfoReport {
    private static final Set<String> EVERYTHING = Set.of("all", "everything");
    private static final String DEFAULT = "default";
    private static final String PERSISTENCE = "Persistence";

    private static final String KEYSPACE = "Keyspace";

    private final List<Section> sections = new ArrayList<>();
    private final Node node;
    private final StreamCount streams;
    private final StoreInfo store;
    private final RecentTraffic recent;
    private final UntrimmedStreams untrimmed = new UntrimmedStreams();

    /** A report about a server with these facts and counts over this node. */
    public InfoReport(ServerFacts facts, ServerMetrics metrics, Node node) {
        this.node = node;
        RuntimeInfo runtime = new RuntimeInfo(facts);
        TrafficInfo traffic = new TrafficInfo(facts, metrics, node);
        streams = new StreamCount(node.partitioning(), node.reader());
        store = new StoreInfo(facts, node, streams);
        ClusterInfo cluster = new ClusterInfo(node);
        recent = new RecentTraffic(metrics, node);
        add("Server", true, runtime::server);
        add("Clients", true, traffic::clients);
        add("Memory", true, runtime::memory);
        add(PERSISTENCE, true, store::persistence);
        add("Stats", true, traffic::stats);
        add("Stats", true, untrimmed::stats);
        add("Replication", true, store::replication);
        add("CPU", true, runtime::cpu);
        add("Commandstats", false, traffic::commandStats);
        add("Latencystats", false, traffic::latencyStats);
        add("Errorstats", true, traffic::errorStats);
        add("Lasthour", false, recent::lastHour);
        add("Cluster", true, cluster::summary);
        add("Cluster", false, cluster::partitions);
        add("Partitions", false, store::partitions);
        add(KEYSPACE, true, store::keyspace);
    }

    /**
     * Text of the sections with these names, in any case. No name means {@code default}; {@code
     * all} and {@code everything} mean all sections; unknown names add nothing.
     */
    public String text(Collection<String> names) {
        return text(names, /* tellsStreams= */ true);
    }

    /**
     * The same.
     *
     * @param tellsStreams whether to tell how many streams there are
     */
    public String text(Collection<String> names, boolean tellsStreams) {
        List<String> wanted = wanted(names);
        InfoWriter out = new InfoWriter();
        String title = "";
        for (Section section : sections) {
            if (section.isAmong(wanted)) {
                if (!section.title.equals(title)) {
                    out.section(section.title);
                    title = section.title;
                }
                if (tellsStreams || !title.equals(KEYSPACE)) {
                    section.body.accept(out);
                }
            }
        }
        return out.toString();
    }

    /**
     * Finds values that are not known at once, for a report with these sections.
     *
     * @param then is called when {@link #text} may be; on any thread
     */
    public void prepare(Collection<String> names, Runnable then) {
        boolean isNeeded =
                sections.stream()
                        .filter(s -> s.isAmong(wanted(names)))
                        .anyMatch(s ->
                                s.title.equals(KEYSPACE)
                                        || (s.title.equals(PERSISTENCE) && store.mayHaveExpired()));
        if (isNeeded) {
            streams.refresh(then);
        } else {
            then.run();
        }
    }

    private static List<String> wanted(Collection<String> names) {
        return names.isEmpty()
                ? List.of(DEFAULT)
                : names.stream().map(n -> n.toLowerCase(Locale.ROOT)).toList();
    }

    /**
     * Does the slow work of the first report: loads the platform's management and begins to watch
     * the garbage collector.
     */
    public void warmUp() {
        GcPauses.ofThisProcess();
        text(EVERYTHING);
        streams.refresh(() -> {});
    }

    /** Counts the streams that clients want trimmed in vain. */
    public UntrimmedStreams untrimmed() {
        return untrimmed;
    }

    /** Updates the last hour. Called by one thread every {@value RecentTraffic#SECONDS} seconds. */
    public void onTick() {
        recent.onTick();
    }

    private void add(String title, boolean byDefault, Consumer<InfoWriter> body) {
        sections.add(new Section(title, byDefault, body));
    }

    /** A section. Some titles have a second one, which may not be shown by default. */
    private record Section(String title, boolean byDefault, Consumer<InfoWriter> body) {
        boolean isAmong(List<String> names) {
            return names.contains(title.toLowerCase(Locale.ROOT))
                    || names.stream().anyMatch(EVERYTHING::contains)
                    || (byDefault && names.contains(DEFAULT));
        }
    }

    /**
     * @deprecated Add up the watermarks of {@link Node#status}.
     */
    @Deprecated
    public long events() {
        return node.status().watermarks().stream().mapToLong(Long::longValue).sum();
    }
}
