/**
 * Ages three nodes by a simulated year, and compares their costs at its end with those after two
 * months. Start reading at {@code YearScenario}.
 */
@NullMarked
package io.sierra.server.year;

import org.jspecify.annotations.NullMarked;
