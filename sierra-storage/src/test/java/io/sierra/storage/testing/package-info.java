/**
 * Fixtures and models that the tests of several packages and modules share. Start with {@link
 * TestStore}. The simulated disks are in {@code io.sierra.storage.io}.
 */
@NullMarked
package io.sierra.storage.testing;

import org.jspecify.annotations.NullMarked;
