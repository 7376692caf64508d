/**
 * Budgets for the heap and the disk space that all buckets of a store share. Start with {@link
 * HeapBudgetPlan}, which divides the heap among caches and other uses. {@link BulkWritePolicy}
 * keeps large background writes from filling the disk.
 */
@NullMarked
package io.sierra.storage.resources;

import org.jspecify.annotations.NullMarked;
