package io.sierra.tools;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** Asks the operator on standard input to confirm a dangerous operation. */
public final class ConfirmationPrompt {
    private ConfirmationPrompt() {}

    /** Returns false unless the operator answers yes. */
    public static boolean ask(String condition, PrintWriter out) throws IOException {
        out.print("Continue only if " + condition + ". Continue? [y/N] ");
        out.flush();
        String answer =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                        .readLine();
        return answer != null && answer.strip().toLowerCase(Locale.ROOT).matches("y|yes");
    }
}
