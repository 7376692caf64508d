/** Comparison of a cluster with a lone node under random commands. */
@NullMarked
package io.sierra.server.compare;

import org.jspecify.annotations.NullMarked;
