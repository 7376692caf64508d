package io.sierra.server.commands.workers;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.keys.EntryId;
import org.jspecify.annotations.Nullable;

/** A stream to read: pending entries after the id {@code after}, or new entries if null. */
record RequestedStream(StreamId stream, @Nullable EntryId after) {}
