/**
 * The released entry points of the tools that talk to a running server. Start with {@code
 * TransferCommands} and {@code RemoteCommand}. The work is done in {@code internal.imports}, {@code
 * internal.exports}, {@code internal.format} and {@code internal.remote}.
 */
@NullMarked
package io.sierra.server.cli.transfer;

import org.jspecify.annotations.NullMarked;
