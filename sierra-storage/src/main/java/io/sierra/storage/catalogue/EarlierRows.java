package io.sierra.storage.catalogue;

import java.io.IOException;
import java.util.List;

/** Tells, for streams in ascending order, whether some files have a row of them. */
final class EarlierRows {
    private final List<RowFile.Finder> finders;

    /** Looks into these files, which are oldest first. */
    EarlierRows(List<RowFile> files) {
        finders = files.reversed().stream().map(file -> file.new Finder()).toList();
    }

    boolean have(Row stream) throws IOException {
        for (RowFile.Finder finder : finders) {
            if (finder.find(stream) != null) return true;
        }
        return false;
    }
}
