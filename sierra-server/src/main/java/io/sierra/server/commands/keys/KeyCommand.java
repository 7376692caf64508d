package io.sierra.server.commands.keys;

import io.sierra.server.commands.ServerCommand;

/** Base class of Redis commands on keys and entries that cannot run in a transaction. */
abstract class KeyCommand implements ServerCommand {
    @Override
    public final String insteadInTransaction() {
        return "";
    }
}
