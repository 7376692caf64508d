package io.sierra.tools.cluster;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Asks the operator on standard input to confirm that the other nodes' disks are permanently lost,
 * before a cluster recovery.
 */
final class RecoveryConfirmationPrompt {
    private RecoveryConfirmationPrompt() {}

    static boolean ask(PrintWriter out) throws IOException {
        out.print(
                "Continue only if the disks of the other nodes are permanently lost. Continue?"
                        + " [y/N] ");
        out.flush();
        String answer =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                        .readLine();
        return answer != null && answer.strip().toLowerCase(Locale.ROOT).matches("y|yes");
    }
}
