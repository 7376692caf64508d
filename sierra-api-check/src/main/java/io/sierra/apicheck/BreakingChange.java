package io.sierra.apicheck;

/**
 * An incompatible change.
 *
 * @param type the binary name of the changed type
 * @param subject the signature line concerned, or {@code removed} if the whole type is missing
 * @param problem what changed
 */
record BreakingChange(String type, String subject, String problem) {
    /** Returns the line that accepts this break in {@code accepted-breaks.txt}. */
    String id() {
        return type + ": " + subject;
    }
}
