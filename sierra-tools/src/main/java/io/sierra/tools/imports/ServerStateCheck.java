package io.sierra.tools.imports;

import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.ExportedStreamGroups;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Finds the retention policies and Redis Streams groups that an import would leave behind. */
final class ServerStateCheck {
    private final ImportOptions options;
    private final RetentionPolicyComparison policies = new RetentionPolicyComparison();
    private final StreamGroupComparison groups = new StreamGroupComparison();

    ServerStateCheck(ImportOptions options) {
        this.options = options;
    }

    /** Returns true if the line describes a policy or a group, and must not be appended. */
    static boolean isRecord(EventLine line) {
        return RetentionPolicyComparison.isRecord(line) || ExportedStreamGroups.isIn(line);
    }

    /** Takes each event line of the file during the validation. */
    void add(EventLine line) throws BadLineException {
        try {
            if (RetentionPolicyComparison.isRecord(line)) {
                policies.add(line);
            } else if (ExportedStreamGroups.isIn(line)) {
                groups.add(line);
            }
        } catch (IOException e) {
            throw new BadLineException(
                    "the payload is not a list of policies or groups as export writes it", e);
        }
    }

    /** Returns a message for each reason not to import the file. */
    List<String> rejections(ReconnectingClient link, Consumer<String> warn) throws IOException {
        List<String> rejections = new ArrayList<>();
        // Groups come first, because a policy keeps the entries that a group still needs.
        StreamGroupComparison.Result differences = groups.compare(link);
        if (!differences.commands().isEmpty()) {
            Consumer<String> report = options.withoutGroups() ? warn : rejections::add;
            report.accept(
                    "the Redis Streams groups of this store differ from those of the exported store. %s Each group then delivers all entries from its oldest unacknowledged one, including later entries that were acknowledged:%s"
                            .formatted(
                                    advice(options.withoutGroups(), "--without-groups"),
                                    RedisCliCommand.list(differences.commands())));
        }
        if (!differences.afterImport().isEmpty()) {
            warn.accept(
                    "some groups were positioned before their entries were imported, so they will"
                        + " deliver acknowledged entries again. To skip those, run these commands"
                        + " after the import:"
                            + RedisCliCommand.list(differences.afterImport()));
        }
        List<String> changes = policies.compare(link);
        if (!changes.isEmpty()) {
            Consumer<String> report = options.withoutPolicies() ? warn : rejections::add;
            report.accept(
                    "the retention policies of this store differ from those of the exported store. %s Keep their order, which sets exceptions first:%s"
                            .formatted(
                                    advice(options.withoutPolicies(), "--without-policies"),
                                    RedisCliCommand.list(changes)));
        }
        return rejections;
    }

    private static String advice(boolean isAccepted, String option) {
        return isAccepted
                ? "After the import, send the commands below to this store, for example with"
                        + " redis-cli."
                : "Repeat the import with %s, and then send the commands below to this store, for example with redis-cli."
                        .formatted(option);
    }
}
