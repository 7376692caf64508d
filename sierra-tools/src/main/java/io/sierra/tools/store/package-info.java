/**
 * The {@code sierradb} subcommands that check, back up, restore, repair and inspect the files of a
 * store, and the S3 client for their backups. These classes handle options and output, and leave
 * most of the work to the storage and backup modules. Start with their base class, {@link
 * AbstractDataDirectoryCommand}.
 */
@NullMarked
package io.sierra.tools.store;

import org.jspecify.annotations.NullMarked;
