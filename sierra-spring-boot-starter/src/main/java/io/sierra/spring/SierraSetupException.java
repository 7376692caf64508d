package io.sierra.spring;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Thrown for a configuration error that prevents the application from starting. */
final class SierraSetupException extends RuntimeException {
    private final String problem;
    private final String action;

    SierraSetupException(String problem, String action) {
        super(problem + ". " + action + ".");
        this.problem = problem;
        this.action = action;
    }

    /** Prints the problem and the suggested action instead of a stack trace. */
    static final class Analyzer extends AbstractFailureAnalyzer<SierraSetupException> {
        @Override
        protected FailureAnalysis analyze(Throwable root, SierraSetupException cause) {
            return new FailureAnalysis(cause.problem + ".", cause.action + ".", cause);
        }
    }
}
