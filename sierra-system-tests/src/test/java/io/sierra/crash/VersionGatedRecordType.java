package io.sierra.crash;

/** Record types that need a store feature, on which all nodes agree at its first use. */
enum VersionGatedRecordType {
    ERASURE("erasures"),
    LONG_ID("long stream ids");

    private final String plural;

    VersionGatedRecordType(String plural) {
        this.plural = plural;
    }

    @Override
    public String toString() {
        return plural;
    }
}
