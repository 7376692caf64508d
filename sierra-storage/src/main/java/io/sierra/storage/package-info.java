/**
 * The storage engine: a durable, append-only event log with indexes, which runs inside the server
 * or embedded in an application. An application uses {@link EventStore}, and the server uses the
 * {@link io.sierra.storage.engine.StoreEngine} beneath it.
 *
 * <p>Each stream belongs to a <i>partition</i>, which is one ordered log. The partitions of a
 * <i>bucket</i> share a writer thread and a series of <i>segment</i> files. The newest segment is
 * open for appends, and the others are <i>sealed</i>. A segment consists of <i>frames</i>:
 * checksummed records that usually hold one transaction each. Events are deleted by appending a
 * <i>tombstone</i>, which compaction later applies to the files.
 *
 * <p>An append passes through {@code io.sierra.storage.agent}, {@code io.sierra.storage.bucket} and
 * {@code io.sierra.storage.write}. A read passes through {@code io.sierra.storage.read} and {@code
 * io.sierra.storage.index}. The file format is in {@code io.sierra.storage.segment}.
 */
@NullMarked
package io.sierra.storage;

import org.jspecify.annotations.NullMarked;
