package io.sierra.storage.selection.internal;

/** A chunk with its {@link Postings}. */
record EncodedChunk(Chunk chunk, byte[] postings) {}
