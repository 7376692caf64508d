/**
 * Support for the tests of all modules. The annotations assign a test to a tier; a test without one
 * is a unit test. {@code docs/internals/testing.md} describes the tiers.
 */
@NullMarked
package io.sierra.testing;

import org.jspecify.annotations.NullMarked;
