package io.sierra.storage.selection.internal;

import java.io.IOException;

/** Thrown if the contents of a {@link SelectionFile} are invalid. */
final class CorruptSelectionException extends IOException {
    private static final long serialVersionUID = 1;

    CorruptSelectionException(String problem) {
        super(problem);
    }
}
