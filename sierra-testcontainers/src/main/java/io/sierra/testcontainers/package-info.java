/**
 * Runs a SierraDB server in a container, for the tests of an application. Start with {@link
 * io.sierra.testcontainers.SierraContainer}.
 */
@NullMarked
package io.sierra.testcontainers;

import org.jspecify.annotations.NullMarked;
