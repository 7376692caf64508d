/**
 * Reads events directly from segment files without opening the store, for tools such as {@code
 * sierradb dump}. Start with {@link OfflineLogReader}, which omits the replaced log entries and
 * deleted events that the files may still contain.
 */
@NullMarked
package io.sierra.storage.offline;

import org.jspecify.annotations.NullMarked;
