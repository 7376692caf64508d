package io.sierra.spring;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** A mistake in the application that keeps it from starting. */
final class SierraSetupException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String problem;
    private final String action;

    SierraSetupException(String problem, String action) {
        super(problem + ". " + action + ".");
        this.problem = problem;
        this.action = action;
    }

    /** Prints problem and action in place of a stack trace. */
    static final class Analyzer extends AbstractFailureAnalyzer<SierraSetupException> {
        @Override
        protected FailureAnalysis analyze(Throwable root, SierraSetupException cause) {
            return new FailureAnalysis(cause.problem + ".", cause.action + ".", cause);
        }
    }
}
