package io.sierra.client;

/**
 * The result of {@link SierraClient#erase}. Includes events that were already erased.
 *
 * @param events the number of erased events; 0 if the range contains none
 * @param firstVersion the version of the first erased event, or -1
 * @param lastVersion the version of the last erased event, or -1
 */
public record Erased(String stream, long events, long firstVersion, long lastVersion) {}
