package io.sierra.server.resp;

/** The RESP type of a request element. Ordinary clients send only bulk strings. */
public enum ArgumentKind {
    /** A bulk string ({@code $}), or a word of an inline command. */
    BULK("string"),
    /** A simple string ({@code +}). */
    SIMPLE("string"),
    /** A verbatim string ({@code =}) with the format {@code txt}. */
    VERBATIM("string"),
    /** A verbatim string whose format is not {@code txt}. No command accepts it. */
    OTHER_VERBATIM("string"),
    /** An integer ({@code :}), validated to fit a signed 64-bit value. */
    NUMBER("number"),
    /** A RESP3 big number, whose digits are not validated. */
    BIG_NUMBER("number"),
    NULL("null"),
    BOOLEAN("boolean"),
    DOUBLE("double"),
    /** An array nested in a request. Its elements are dropped. */
    ARRAY("array"),
    /** A map nested in a request. Its entries are dropped. */
    MAP("map"),
    /** A set nested in a request. Its elements are dropped. */
    SET("set"),
    /** A push frame nested in a request. Its elements are dropped. */
    PUSH("push"),
    /** A simple error ({@code -}) or a bulk error ({@code !}). */
    ERROR("error");

    private final String label;

    ArgumentKind(String label) {
        this.label = label;
    }

    /** Returns the type's name for errors such as {@code INVALIDARG unexpected <name>}. */
    public String label() {
        return label;
    }

    /** Returns true if the element can be used as a string, a keyword or binary data. */
    public boolean isText() {
        return this == BULK || this == SIMPLE || this == VERBATIM;
    }

    /** Returns true for the RESP number types. Strings can also be parsed as numbers. */
    public boolean isNumeric() {
        return this == NUMBER || this == BIG_NUMBER;
    }

    public boolean canBeCommandName() {
        return isText() || this == BIG_NUMBER;
    }
}
