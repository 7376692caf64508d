/**
 * Crash tests, which inject faults into real server processes and check that no acknowledged event
 * is lost. The checks use only what clients and operators can observe. {@code dev/crash-test} runs
 * the tests; start reading at {@code ScenarioCatalog}.
 */
@NullMarked
package io.sierra.crash;

import org.jspecify.annotations.NullMarked;
