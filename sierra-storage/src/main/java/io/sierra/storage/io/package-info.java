/**
 * File access. Start with {@link Device}, through which the engine reaches all files, so that tests
 * can simulate power loss and I/O errors. {@link MappingCache} maps files for lookups and reads;
 * {@link FileWindow} reads without a mapping where a bad sector must be survived.
 */
@NullMarked
package io.sierra.storage.io;

import org.jspecify.annotations.NullMarked;
