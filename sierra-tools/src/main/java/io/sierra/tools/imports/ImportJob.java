package io.sierra.tools.imports;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.tools.remote.ReconnectingClient;
import java.util.function.Consumer;

/**
 * What all steps of an import share.
 *
 * @param keyRule how the target store derives partition keys
 * @param prescan filled by the validation of the input
 */
record ImportJob(
        ImportInput input,
        ReconnectingClient link,
        ImportOptions options,
        ImportProgressReporter log,
        PartitionKeyRule keyRule,
        ImportFileSummary prescan) {

    ImportJob withEmptySummary() {
        return new ImportJob(input, link, options, log, keyRule, new ImportFileSummary());
    }

    /** Creates the selector for one pass over the input. */
    ImportLineSelector newSelector(Consumer<String> warn) {
        return new ImportLineSelector(options, keyRule, prescan, warn);
    }
}
