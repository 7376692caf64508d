/**
 * The subcommands that check, back up, restore, repair and inspect the files of a store. Start with
 * {@link io.sierra.server.cli.store.StoreCommand}, their base class.
 */
@NullMarked
package io.sierra.server.cli.store;

import org.jspecify.annotations.NullMarked;
