package io.sierra.server.commands.keys;

import io.sierra.server.commands.ServerCommand;

/**
 * Base class of the Redis commands on keys (streams) and entries that transactions do not allow.
 */
abstract class KeyCommand implements ServerCommand {
    @Override
    public final String insteadInTransaction() {
        return "";
    }
}
