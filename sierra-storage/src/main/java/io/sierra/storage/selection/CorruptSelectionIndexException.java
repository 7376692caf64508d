package io.sierra.storage.selection;

import java.io.IOException;

/** Thrown if the contents of a {@link SelectionIndexFile} are invalid. */
final class CorruptSelectionIndexException extends IOException {
    CorruptSelectionIndexException(String problem) {
        super(problem);
    }
}
