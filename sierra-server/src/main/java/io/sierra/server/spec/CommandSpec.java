package io.sierra.server.spec;

import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.resp.Arguments;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes a command, as {@code COMMAND} and {@code COMMAND DOCS} report it.
 *
 * @param name the lower-case name; for a subcommand, without the parent's name
 * @param implementation class name relative to {@code io.sierra.server.commands}; empty for
 *     subcommands
 * @param arity the number of request elements including the name; negative for a minimum
 * @param flags Redis command flags, such as {@code readonly}
 * @param firstKey the index of the first stream id, or 0 if there is none
 * @param lastKey the index of the last stream id; negative to count from the end
 * @param keyStep the distance between stream ids
 * @param aclCategories such as {@code @read}; if empty, a subcommand inherits its parent's
 * @param group the documentation group; {@code sierra} for event commands
 * @param complexity the time complexity, in big-O notation
 */
public record CommandSpec(
        String name,
        String implementation,
        int arity,
        List<String> flags,
        int firstKey,
        int lastKey,
        int keyStep,
        List<String> aclCategories,
        String summary,
        String group,
        String complexity,
        List<ArgumentSpec> arguments,
        List<CommandSpec> subcommands) {

    /** Returns true if {@code count} elements, including the name, satisfy the arity. */
    public boolean hasValidArity(int count) {
        return arity >= 0 ? count == arity : count >= -arity;
    }

    public @Nullable CommandSpec subcommandOf(Arguments request) {
        if (subcommands.isEmpty() || request.count() < 2) {
            return null;
        }
        String word = TextExcerpt.of(request.bytes(1)); // avoids decoding a very long argument
        for (CommandSpec subcommand : subcommands) {
            if (subcommand.name.equalsIgnoreCase(word)) {
                return subcommand;
            }
        }
        return null;
    }

    /** Returns this command followed by its subcommands, named {@code command|name}. */
    public List<CommandSpec> selfAndSubcommands() {
        return Stream.concat(
                        Stream.of(this), subcommands.stream().map(sub -> sub.asSubcommandOf(this)))
                .toList();
    }

    /** Returns this subcommand named {@code parent|name}, with its parent's flags and group. */
    public CommandSpec asSubcommandOf(CommandSpec parent) {
        return new CommandSpec(
                parent.name + '|' + name,
                implementation,
                arity,
                parent.flags,
                firstKey,
                lastKey,
                keyStep,
                aclCategories.isEmpty() ? parent.aclCategories : aclCategories,
                summary,
                parent.group,
                complexity,
                arguments,
                List.of());
    }
}
