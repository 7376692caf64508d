/**
 * Checks a store for corruption without opening it, even while a server runs. Start with {@link
 * io.sierra.storage.check.StoreFiles}, which reads the files, then {@code StoreCheck}.
 */
@NullMarked
package io.sierra.storage.check;

import org.jspecify.annotations.NullMarked;
