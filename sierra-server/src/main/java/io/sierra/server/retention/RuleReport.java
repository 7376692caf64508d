package io.sierra.server.retention;

import java.util.OptionalLong;

/**
 * A rule and what it has done.
 *
 * @param gone events that it has taken
 * @param oldestMillis earliest time among the first events of its streams; empty without streams
 */
public record RuleReport(Rule rule, long gone, OptionalLong oldestMillis) {}
