/**
 * Moves old segments to cold storage in the background. Start at {@link
 * io.sierra.storage.archive.Archiver}.
 */
@NullMarked
package io.sierra.storage.archive;

import org.jspecify.annotations.NullMarked;
