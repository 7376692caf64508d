/**
 * Differential tests that compare a cluster with a standalone node under random commands. Start
 * with {@code ClusterEquivalenceTest}.
 */
@NullMarked
package io.sierra.server.compare;

import org.jspecify.annotations.NullMarked;
