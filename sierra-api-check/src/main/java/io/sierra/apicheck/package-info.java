/**
 * Compares the compiled classes of the published modules with their signature files. Start with
 * {@code ApiCheck}; the rules are in {@code CompatibilityChecker}.
 */
@NullMarked
package io.sierra.apicheck;

import org.jspecify.annotations.NullMarked;
