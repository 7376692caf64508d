package io.sierra.server.config;

/**
 * A setting's value before parsing.
 *
 * @param origin the file, variable or flag that set the value, for messages
 * @param form the syntactic form of the value
 * @param isFromFile true if a key of the configuration file has the value
 */
record RawSettingValue(String text, String origin, Form form, boolean isFromFile) {
    /** The syntactic forms of values in files. Variables and flags are always text. */
    enum Form {
        TEXT,
        /** A number or a boolean. The original spelling, such as 0100, 0x40 or 64, is lost. */
        LITERAL,
        /** A list, with its elements joined by commas. */
        LIST,
        /** Null, or no value at all. */
        NOTHING
    }

    RawSettingValue(String text, String origin) {
        this(text, origin, Form.TEXT, /* isFromFile= */ false);
    }
}
