/**
 * What a node offers to the consumers that wait for new events. Start with {@link CommitPublisher},
 * which announces commits, and reports whether more can arrive. The node knows no subscriptions: it
 * learns only which partitions are {@linkplain WatchListener watched}.
 */
@NullMarked
package io.sierra.cluster.commit;

import org.jspecify.annotations.NullMarked;
