package io.sierra.tools.imports;

/** The options of {@code sierradb import} that accept a copy without policies or groups. */
final class ServerStateOptions {}
