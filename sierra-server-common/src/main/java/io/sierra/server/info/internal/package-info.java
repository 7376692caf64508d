/** Interpretation of the cluster status. Not public API. */
@NullMarked
package io.sierra.server.info.internal;

import org.jspecify.annotations.NullMarked;
