package io.sierra.tools.cluster;

import java.util.Optional;

/** Reads single fields of an {@code INFO} reply. */
final class InfoFields {
    private InfoFields() {}

    static Optional<String> field(String info, String name) {
        return info.lines()
                .filter(line -> line.startsWith(name + ":"))
                .map(line -> line.substring(name.length() + 1))
                .findFirst();
    }
}
