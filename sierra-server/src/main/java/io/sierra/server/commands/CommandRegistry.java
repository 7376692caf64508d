package io.sierra.server.commands;

import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.config.ConfigGetValues;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.CommandDescriptor;
import io.sierra.server.connection.ConnectionServices;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.connection.Request;
import io.sierra.server.connection.RequestHandler;
import io.sierra.server.info.InfoReplyBuilder;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.info.TrafficHistory;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.retention.RetentionManager;
import io.sierra.server.retention.RetentionOptions;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.state.StateMemoryBudget;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the implementation of a command by name, and holds the services that all commands share,
 * such as consumer groups and retention.
 */
public final class CommandRegistry implements RequestHandler.Factory {
    private static final int SLOTS = 256;

    private final CommandTable table;
    private final List<CommandEntry> entries = new ArrayList<>();

    /** Open-addressing hash table by command name, so that a lookup allocates nothing. */
    private final @Nullable CommandEntry[] slots = new CommandEntry[SLOTS];

    private final CommandParserOptions options;
    private final ServerFacts facts;
    private final ConfigGetValues settings;
    private final InfoReplyBuilder info;
    private final SubscriptionManager subscriptions;
    private final GroupManager groups;
    private final StreamGroupManager streamGroups;
    private final RetentionManager retention;
    private final Map<Class<?>, Object> sharedStates = new ConcurrentHashMap<>();
    private final CommandDescriptor ping;
    private int seconds;

    /**
     * Instantiates all commands of a table.
     *
     * @param keyRule supplies the current partition key rule
     * @param settings the values that {@code CONFIG GET} returns
     */
    public CommandRegistry(
            CommandTable table,
            FrontEndOptions options,
            Supplier<PartitionKeyRule> keyRule,
            ServerFacts facts,
            InfoReplyBuilder info,
            SubscriptionManager subscriptions,
            GroupManager groups,
            RetentionOptions retentionOptions,
            ConfigGetValues settings,
            StateMemoryBudget stateBudget) {
        this.settings = settings;
        this.table = table;
        this.options =
                new CommandParserOptions(
                        options.requests().strictVersioning(),
                        options.requests().idsLikeOptions(),
                        keyRule);
        this.facts = facts;
        this.info = info;
        this.subscriptions = subscriptions;
        this.groups = groups;
        this.streamGroups =
                new StreamGroupManager(
                        groups.node(),
                        subscriptions,
                        options.groups().maxDeliveries(),
                        stateBudget,
                        groups.clock());
        this.retention = new RetentionManager(groups, streamGroups, retentionOptions);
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
    public ConfigGetValues settings() {
        return settings;
    }

    public ServerFacts facts() {
        return facts;
    }

    public InfoReplyBuilder infoReplyBuilder() {
        return info;
    }

    public SubscriptionManager subscriptions() {
        return subscriptions;
    }

    /** Returns the manager of the {@code EPSUB} consumer groups. */
    public GroupManager groups() {
        return groups;
    }

    /** Returns the manager of the {@code XREADGROUP} consumer groups. */
    public StreamGroupManager streamGroups() {
        return streamGroups;
    }

    public RetentionManager retention() {
        return retention;
    }

    /** Returns the state that a family of commands shares among all clients, creating it once. */
    public <T> T sharedState(Class<T> type, Supplier<T> factory) {
        return type.cast(sharedStates.computeIfAbsent(type, _ -> factory.get()));
    }

    Request parse(CommandEntry command, Arguments request, CommandDispatcher client) {
        return command.command()
                .parse(new ArgumentCursor(command.spec(), request, options), client);
    }

    /** Returns a request's keys (stream ids) in order, or empty if the request is malformed. */
    public Optional<List<byte[]>> extractKeys(
            CommandEntry command, Arguments request, CommandDispatcher client) {
        CommandSpec subcommand = command.spec().subcommandOf(request);
        boolean hasOwnKeys =
                subcommand != null
                        && subcommand.firstKey() > 0
                        && subcommand.hasValidArity(request.count());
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
        } catch (CommandRejectedException _) {
            return Optional.empty();
        }
    }

    @Override
    public RequestHandler create(ClientConnection connection, ConnectionServices frontEnd) {
        return new CommandDispatcher(this, connection, frontEnd);
    }

    @Override
    public CommandDescriptor pingCommand() {
        return ping;
    }

    @Override
    public void onTick() {
        seconds++;
        if (seconds % TrafficHistory.SECONDS == 0) {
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
