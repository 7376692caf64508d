/** Runs SierraDB in Testcontainers. See {@link io.sierra.testcontainers.SierraContainer}. */
@NullMarked
package io.sierra.testcontainers;

import org.jspecify.annotations.NullMarked;
