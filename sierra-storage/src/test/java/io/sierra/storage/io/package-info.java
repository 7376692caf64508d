/** Test devices: {@link MemoryDevice} loses unsynced data, {@link FaultyDevice} injects errors. */
@NullMarked
package io.sierra.storage.io;

import org.jspecify.annotations.NullMarked;
