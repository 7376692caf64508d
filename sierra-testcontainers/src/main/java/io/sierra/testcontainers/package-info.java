/**
 * A Testcontainers module that runs a real SierraDB server in a container, for an application's
 * integration tests. See {@link SierraContainer}.
 */
@NullMarked
package io.sierra.testcontainers;

import org.jspecify.annotations.NullMarked;
