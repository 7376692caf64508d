/**
 * The files of a clone, with which an empty node copies another node's store. The donor lists a
 * {@link io.sierra.storage.clone.internal.BucketImage}, and the receiver collects the files in a
 * {@link io.sierra.storage.clone.internal.CloneDirectory}. See
 * docs/internals/replication.md#cloning.
 */
@NullMarked
package io.sierra.storage.clone.internal;

import org.jspecify.annotations.NullMarked;
