/**
 * The small metadata files of a data directory: the store's fixed settings and format features, its
 * ids, and the markers that backups, restores and clones leave. Start with {@link StoreMetadata},
 * which is {@code meta.json}.
 */
@NullMarked
package io.sierra.storage.meta;

import org.jspecify.annotations.NullMarked;
