/**
 * The subcommands of {@code sierradb} for operators, which work on a store's files or as clients of
 * a running server. This package has what they share: start with their base class, {@link
 * ToolCommand}.
 *
 * <p>{@code io.sierra.tools.store} checks, backs up and restores a store, {@code
 * io.sierra.tools.cluster} administers a cluster, and {@code io.sierra.tools.imports} and {@code
 * io.sierra.tools.exports} move events from and to files.
 */
@NullMarked
package io.sierra.tools;

import org.jspecify.annotations.NullMarked;
