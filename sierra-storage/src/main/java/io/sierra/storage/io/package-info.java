/**
 * Low-level file access. Start with {@link Device}, the file system abstraction through which the
 * engine reaches all files, so that tests can simulate power loss and I/O errors. {@link
 * MappingCache} manages memory-mapped files, and {@link FileWindow} reads without a mapping where a
 * bad sector must be survived. {@link PackedSegmentFile} and {@code CompressedFile} present
 * compacted and compressed segments at their original offsets.
 */
@NullMarked
package io.sierra.storage.io;

import org.jspecify.annotations.NullMarked;
