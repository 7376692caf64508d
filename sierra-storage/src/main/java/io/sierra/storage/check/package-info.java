/**
 * Checks the files of a store for corruption, for {@code sierradb verify} and for the scrub (the
 * background check). The checks only read, so a server may be running. Start with {@link
 * StoreCheck}. {@link StoreFiles} provides the read-only file access, which backups and other tools
 * use too.
 */
@NullMarked
package io.sierra.storage.check;

import org.jspecify.annotations.NullMarked;
