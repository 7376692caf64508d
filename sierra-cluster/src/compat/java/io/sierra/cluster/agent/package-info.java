/** Deprecated forwarders to {@link io.sierra.storage.agent}. */
@NullMarked
package io.sierra.cluster.agent;

import org.jspecify.annotations.NullMarked;
