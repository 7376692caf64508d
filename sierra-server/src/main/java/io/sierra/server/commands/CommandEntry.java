package io.sierra.server.commands;

import io.sierra.server.connection.CommandDescriptor;
import io.sierra.server.resp.Arguments;
import io.sierra.server.spec.CommandSpec;
import java.lang.reflect.Constructor;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the command registry: a command's specification from {@code commands.json}, and its
 * implementation. {@code isWrite} is true if the command appends.
 */
public record CommandEntry(int index, CommandSpec spec, ServerCommand command, boolean isWrite)
        implements CommandDescriptor {
    private static final String PACKAGE = CommandEntry.class.getPackageName();

    /** Creates an entry by instantiating the class that {@code commands.json} names. */
    static CommandEntry of(int index, CommandSpec spec) {
        try {
            Constructor<?> constructor =
                    Class.forName(PACKAGE + '.' + spec.implementation()).getDeclaredConstructor();
            constructor.setAccessible(true); // The command classes are package-private.
            Object command = constructor.newInstance();
            boolean isWrite = spec.flags().contains("write");
            return new CommandEntry(index, spec, (ServerCommand) command, isWrite);
        } catch (ReflectiveOperationException | ClassCastException e) {
            throw new IllegalStateException("commands.json: no class for " + spec.name(), e);
        }
    }

    @Override
    public String name() {
        return spec.name();
    }

    @Override
    public @Nullable Arguments redactForSlowLog(Arguments request, boolean hasFailed) {
        return command.isLoggedIfSlow() ? SlowLogRedactor.redact(spec, request, hasFailed) : null;
    }

    public boolean hasValidArity(Arguments request) {
        CommandSpec subcommand = spec.subcommandOf(request);
        return spec.hasValidArity(request.count())
                && (subcommand == null || subcommand.hasValidArity(request.count()));
    }

    /** Returns the name including any subcommand, such as {@code get} or {@code client|id}. */
    String fullName(Arguments request) {
        CommandSpec subcommand = spec.subcommandOf(request);
        return subcommand == null ? spec.name() : spec.name() + "|" + subcommand.name();
    }
}
