package io.sierra.server.commands.streamgroups;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.streams.EntryId;
import org.jspecify.annotations.Nullable;

/**
 * One of the streams that an {@code XREADGROUP} names. The command rereads the consumer's pending
 * entries after the id {@code after}, or reads new entries if that is null.
 */
record RequestedStream(StreamId stream, @Nullable EntryId after) {}
