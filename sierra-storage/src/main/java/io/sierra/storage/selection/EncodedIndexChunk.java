package io.sierra.storage.selection;

/**
 * One section of the {@link SelectionIndex}, ready to be written to a file: its metadata ({@link
 * SelectionIndexChunk}), and its encoded lists of events by name and stream category.
 */
record EncodedIndexChunk(SelectionIndexChunk chunk, byte[] postings) {}
