/**
 * Ages three nodes by a simulated year, and compares their costs at its end with those after two
 * months. The package is in this module, the only one whose tests can run servers, the Java client
 * and the connector together. Start reading at {@code YearScenario}.
 */
@NullMarked
package io.sierra.year;

import org.jspecify.annotations.NullMarked;
