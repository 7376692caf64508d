package io.sierra.server.commands;

import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.server.commands.follow.ClientSubscription;
import io.sierra.server.config.internal.SettingValues;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.FrontEnd;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.connection.KnownCommand;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.connection.RequestHandler;
import io.sierra.server.groups.Groups;
import io.sierra.server.info.InfoReport;
import io.sierra.server.info.RecentTraffic;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.internal.StateBudget;
import io.sierra.server.resp.Arguments;
import io.sierra.server.retention.Retention;
import io.sierra.server.retention.RetentionOptions;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.streams.StreamGroups;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The server's command registry, and the services that the commands share. */
public final class Commands implements RequestHandler.Factory {
    private static final int SLOTS = 256;

    private final CommandTable table;
    private final List<CommandEntry> entries = new ArrayList<>();

    /** Open-addressing hash table by command name, so that a lookup allocates nothing. */
    private final @Nullable CommandEntry[] slots = new CommandEntry[SLOTS];

    private final WordOptions options;
    private final ServerFacts facts;
    private final SettingValues settings;
    private final StateBudget stateBudget;
    private final InfoReport info;
    private final Groups groups;
    private final StreamGroups streamGroups;
    private final Retention retention;
    private final Map<UUID, ClientSubscription> subscriptions = new ConcurrentHashMap<>();
    private final KnownCommand ping;
    private int seconds;

    /** Instantiates all commands. {@code keyRule} supplies the current partition key rule. */
    public Commands(
            CommandTable table,
            FrontEndOptions options,
            Supplier<KeyRule> keyRule,
            ServerFacts facts,
            InfoReport info,
            Groups groups) {
        this(table, options, keyRule, facts, info, groups, RetentionOptions.DEFAULT);
    }

    /** Instantiates all commands of a table, with the given retention options. */
    public Commands(
            CommandTable table,
            FrontEndOptions options,
            Supplier<KeyRule> keyRule,
            ServerFacts facts,
            InfoReport info,
            Groups groups,
            RetentionOptions retentionOptions) {
        this(
                table,
                options,
                keyRule,
                facts,
                info,
                groups,
                retentionOptions,
                SettingValues.NONE,
                new StateBudget(options.memoryBytes()));
    }

    /**
     * Also takes the settings that {@code CONFIG GET} returns, and the state budget. Not public
     * API.
     */
    public Commands(
            CommandTable table,
            FrontEndOptions options,
            Supplier<KeyRule> keyRule,
            ServerFacts facts,
            InfoReport info,
            Groups groups,
            RetentionOptions retentionOptions,
            SettingValues settings,
            StateBudget stateBudget) {
        this.stateBudget = stateBudget;
        this.settings = settings;
        this.table = table;
        this.options =
                new WordOptions(options.strictVersioning(), options.idsLikeOptions(), keyRule);
        this.facts = facts;
        this.info = info;
        this.groups = groups;
        this.streamGroups =
                new StreamGroups(
                        groups.node(), options.maxDeliveries(), stateBudget, groups.clock());
        this.retention =
                new Retention(groups.node(), streamGroups, retentionOptions, groups.clock());
        for (CommandSpec spec : table.all()) {
            CommandEntry entry = CommandEntry.of(entries.size(), spec);
            entries.add(entry);
            int slot = slotOf(spec.name().getBytes(StandardCharsets.US_ASCII));
            while (slots[slot] != null) {
                slot = next(slot);
            }
            slots[slot] = entry;
        }
        ping = Objects.requireNonNull(find("ping".getBytes(StandardCharsets.US_ASCII)));
    }

    /** Returns the command with this case-insensitive name, or null. */
    public @Nullable CommandEntry find(byte[] name) {
        int slot = slotOf(name);
        CommandEntry candidate = slots[slot];
        while (candidate != null && !equalsIgnoreCase(candidate.name(), name)) {
            slot = next(slot);
            candidate = slots[slot];
        }
        return candidate;
    }

    public CommandTable table() {
        return table;
    }

    /** The settings that the server was started with. */
    @Internal
    public SettingValues settings() {
        return settings;
    }

    /** Returns the budget for state that outlives connections. */
    @Internal
    public StateBudget stateBudget() {
        return stateBudget;
    }

    public ServerFacts facts() {
        return facts;
    }

    public InfoReport info() {
        return info;
    }

    /** Returns the manager of the {@code EPSUB} consumer groups. */
    public Groups groups() {
        return groups;
    }

    /** Returns the manager of the {@code XREADGROUP} consumer groups. */
    public StreamGroups streamGroups() {
        return streamGroups;
    }

    public Retention retention() {
        return retention;
    }

    public Map<UUID, ClientSubscription> subscriptions() {
        return subscriptions;
    }

    Request parse(CommandEntry command, Arguments request, Client client) {
        return command.command().parse(new Words(command.spec(), request, options), client);
    }

    /** Returns a request's keys (stream ids) in order, or empty if the request is malformed. */
    public Optional<List<byte[]>> keysIn(CommandEntry command, Arguments request, Client client) {
        CommandSpec subcommand = command.spec().subcommandOf(request);
        boolean hasOwnKeys =
                subcommand != null
                        && subcommand.firstKey() > 0
                        && subcommand.acceptsCount(request.count());
        CommandSpec spec = hasOwnKeys ? Objects.requireNonNull(subcommand) : command.spec();
        if (!spec.flags().contains("movablekeys")) {
            int last = spec.lastKey() < 0 ? request.count() + spec.lastKey() : spec.lastKey();
            return Optional.of(
                    spec.firstKey() == 0
                            ? List.of()
                            : IntStream.iterate(
                                            spec.firstKey(),
                                            i -> i <= last,
                                            i -> i + spec.keyStep())
                                    .mapToObj(request::bytes)
                                    .toList());
        }
        try {
            List<StreamId> streams = parse(command, request, client).streams();
            return Optional.of(streams.stream().map(StreamId::utf8).toList());
        } catch (RefusedException _) {
            return Optional.empty();
        }
    }

    @Override
    public RequestHandler handlerOf(ClientConnection connection, FrontEnd frontEnd) {
        return new Client(this, connection, frontEnd);
    }

    @Override
    public KnownCommand ping() {
        return ping;
    }

    @Override
    public void onSecond() {
        seconds++;
        if (seconds % RecentTraffic.SECONDS == 0) {
            info.onTick();
        }
    }

    private static boolean equalsIgnoreCase(String lowerCase, byte[] name) {
        if (name.length != lowerCase.length()) {
            return false;
        }
        for (int i = 0; i < name.length; i++) {
            if (lower(name[i]) != lowerCase.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private static int slotOf(byte[] name) {
        int hash = name.length;
        for (byte letter : name) {
            hash = 31 * hash + lower(letter);
        }
        return (hash ^ (hash >>> 8)) & (SLOTS - 1);
    }

    private static int next(int slot) {
        return (slot + 1) & (SLOTS - 1);
    }

    private static int lower(byte letter) {
        return letter >= 'A' && letter <= 'Z' ? letter + ('a' - 'A') : letter;
    }
}
