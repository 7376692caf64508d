package io.sierra.server.info;

import io.sierra.cluster.Node;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;

/** Builds the reply to {@code INFO}, with the format and field names that Redis tools expect. */
public final class InfoReplyBuilder {
    private static final Set<String> EVERYTHING = Set.of("all", "everything");
    private static final String DEFAULT = "default";
    private static final String PERSISTENCE = "Persistence";

    private static final String KEYSPACE = "Keyspace";

    private final List<Section> sections = new ArrayList<>();

    private final StreamCountCache streams;
    private final StoreInfoSections store;
    private final ClusterInfoSection cluster;
    private final TrafficHistory recent;
    private final IgnoredTrimOptionCounter untrimmed = new IgnoredTrimOptionCounter();

    public InfoReplyBuilder(ServerFacts facts, ServerMetrics metrics, Node node) {

        RuntimeInfoSections runtime = new RuntimeInfoSections(facts);
        TrafficInfoSections traffic = new TrafficInfoSections(facts, metrics);
        streams = new StreamCountCache(node.partitioning(), node.reader());
        store = new StoreInfoSections(facts, node, streams);
        cluster = new ClusterInfoSection(node);
        recent = new TrafficHistory(metrics, node);
        add("Server", true, runtime::server);
        add("Clients", true, traffic::clients);
        add("Memory", true, runtime::memory);
        add("Memory", true, traffic::memory);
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
     * Returns the text of the named sections, ignoring case and unknown names. An empty collection
     * means {@code default}, and {@code all} or {@code everything} selects all sections.
     */
    public String build(Collection<String> names) {
        return build(names, /* includeStreamCount= */ true);
    }

    /** Returns the text of the named sections, with the stream count only if requested. */
    public String build(Collection<String> names, boolean includeStreamCount) {
        List<String> wanted = wanted(names);
        InfoWriter out = new InfoWriter();
        String title = "";
        for (Section section : sections) {
            if (section.isAmong(wanted)) {
                if (!section.title.equals(title)) {
                    out.section(section.title);
                    title = section.title;
                }
                if (includeStreamCount || !title.equals(KEYSPACE)) {
                    section.body.accept(out);
                }
            }
        }
        return out.toString();
    }

    /** Refreshes the values that the sections need, then calls {@code onReady} on any thread. */
    public void refreshSections(Collection<String> names, Runnable onReady) {
        boolean isNeeded =
                sections.stream()
                        .filter(s -> s.isAmong(wanted(names)))
                        .anyMatch(s -> s.title.equals(KEYSPACE) || s.title.equals(PERSISTENCE));
        if (isNeeded) {
            streams.refresh(onReady);
        } else {
            onReady.run();
        }
    }

    private static List<String> wanted(Collection<String> names) {
        return names.isEmpty()
                ? List.of(DEFAULT)
                : names.stream().map(n -> n.toLowerCase(Locale.ROOT)).toList();
    }

    /** Loads the JVM's management classes, which is slow, and starts tracking GC pauses. */
    public void warmUp() {
        GcPauseMonitor.ofThisProcess();
        build(EVERYTHING);
        streams.refresh(() -> {});
    }

    public IgnoredTrimOptionCounter ignoredTrimOptionCounter() {
        return untrimmed;
    }

    /** Takes samples. Called by one thread every {@value TrafficHistory#SECONDS} seconds. */
    public void onTick() {
        cluster.onTick(System.nanoTime());
        recent.onTick();
    }

    private void add(String title, boolean byDefault, Consumer<InfoWriter> body) {
        sections.add(new Section(title, byDefault, body));
    }

    /** A section of INFO. Sections may share a title, with only some shown by default. */
    private record Section(String title, boolean byDefault, Consumer<InfoWriter> body) {
        boolean isAmong(List<String> names) {
            return names.contains(title.toLowerCase(Locale.ROOT))
                    || names.stream().anyMatch(EVERYTHING::contains)
                    || (byDefault && names.contains(DEFAULT));
        }
    }
}
