/**
 * A node as its front end sees it: {@link Node}. {@link LocalNode} is the only kind: it opens the
 * store, runs the threads that read for subscriptions and scrub, and leaves appends to {@link
 * io.sierra.cluster.writers.Writers}.
 */
@NullMarked
package io.sierra.cluster;

import org.jspecify.annotations.NullMarked;
