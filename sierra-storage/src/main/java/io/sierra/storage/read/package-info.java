/**
 * The read path for committed events. Start with {@link EventReader}, which {@link StoreReader}
 * implements by routing to a {@link BucketReader}. That follows the indexes to the frames, up to
 * the {@link Watermark}. Readers never write, and share no lock with writers.
 */
@NullMarked
package io.sierra.storage.read;

import org.jspecify.annotations.NullMarked;
