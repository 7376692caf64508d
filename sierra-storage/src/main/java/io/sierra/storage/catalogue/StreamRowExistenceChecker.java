package io.sierra.storage.catalogue;

import java.io.IOException;
import java.util.List;

/**
 * Tests whether any of a set of catalogue files lists a stream. Streams must be tested in ascending
 * key order.
 */
final class StreamRowExistenceChecker {
    private final List<CatalogueFile.RowFinder> finders;

    /** Creates a probe over the given files, oldest first. */
    StreamRowExistenceChecker(List<CatalogueFile> files) {
        finders = files.reversed().stream().map(file -> file.new RowFinder()).toList();
    }

    boolean contains(CatalogueRow stream) throws IOException {
        for (CatalogueFile.RowFinder finder : finders) {
            if (finder.find(stream) != null) return true;
        }
        return false;
    }
}
