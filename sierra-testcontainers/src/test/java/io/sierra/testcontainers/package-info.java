/** Tests of the Docker image through Testcontainers. */
@NullMarked
package io.sierra.testcontainers;

import org.jspecify.annotations.NullMarked;
