package io.sierra.storage.selection;

import io.sierra.storage.erase.Tombstone;
import java.nio.charset.StandardCharsets;

/**
 * Computes the terms (keys) under which the {@link SelectionIndex} lists events. An event name or
 * stream category is stored as a hash, so the index holds no text of a deleted stream, and a
 * collision only costs reads. Files and messages between nodes contain these values.
 */
final class IndexTerms {
    private static final int KIND_BITS = 2;

    /** The events whose name exceeded a chunk's limit of terms. */
    static final int OTHER_NAMES = 1;

    /** The events whose category exceeded a chunk's limit of terms. */
    static final int OTHER_CATEGORIES = 2;

    /** The events whose time a server assigned. */
    static final int SERVER_TIMES = 4;

    /** The transactions with a later time than the next transaction. */
    static final int PEAKS = 8;

    /** The transactions from which compaction had already removed an event. */
    static final int GAPS = 12;

    /** The events that compaction had already removed, without the rest of their transactions. */
    static final int EXPIRED = 16;

    /** The events that are not {@link #EXPIRED}. Never stored. */
    static final int SURVIVORS = 20;

    /** The chunks that have a transaction with a time. Never stored. */
    static final int TIMED = 24;

    /** A term that no event has. Never stored. */
    static final int NO_EVENTS = 28;

    /** The category of a stream id without a separator. Never stored. */
    static final int NONE = 0;

    static final int ERASED = ofName(Tombstone.ERASED_NAME.getBytes(StandardCharsets.UTF_8));

    private static final int FNV_BASIS = 0x811C9DC5;
    private static final int FNV_PRIME = 0x01000193;

    private IndexTerms() {}

    static int ofName(byte[] name) {
        return ofName(name, name.length);
    }

    static int ofName(byte[] name, int length) {
        return hash(name, length) | OTHER_NAMES;
    }

    /** Returns the term of the text up to and including the first separator, or {@link #NONE}. */
    static int ofCategory(byte[] streamId, int length) {
        for (int i = 0; i < length; i++) {
            if (isSeparator(streamId[i])) {
                return hash(streamId, i + 1) | OTHER_CATEGORIES;
            }
        }
        return NONE;
    }

    private static boolean isSeparator(byte character) {
        return switch (character) {
            case '-', ':', '_', '.', '/', '|', '#' -> true;
            default -> false;
        };
    }

    /** Returns the term that replaces a name or category in a full chunk; else {@link #NONE}. */
    static int overflowOf(int term) {
        return term & ((1 << KIND_BITS) - 1);
    }

    private static int hash(byte[] text, int length) {
        int hash = FNV_BASIS;
        for (int i = 0; i < length; i++) {
            hash = (hash ^ Byte.toUnsignedInt(text[i])) * FNV_PRIME;
        }
        return hash << KIND_BITS;
    }
}
