package io.sierra.storage.catalogue;

import java.io.IOException;
import java.util.List;

/** Tells, for streams in ascending order, whether some files have a row of them. */
final class StreamRowProbe {
    private final List<CatalogueFile.Finder> finders;

    /** Looks into these files, which are oldest first. */
    StreamRowProbe(List<CatalogueFile> files) {
        finders = files.reversed().stream().map(file -> file.new Finder()).toList();
    }

    boolean have(CatalogueRow stream) throws IOException {
        for (CatalogueFile.Finder finder : finders) {
            if (finder.find(stream) != null) return true;
        }
        return false;
    }
}
