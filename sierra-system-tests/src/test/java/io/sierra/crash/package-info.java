/**
 * Exposes a real server to the faults of real systems and checks that no acknowledged event is
 * lost; {@code bin/crash-test} starts it. This package runs outside of the server's process and
 * knows only what clients and operators know.
 */
@NullMarked
package io.sierra.crash;

import org.jspecify.annotations.NullMarked;
