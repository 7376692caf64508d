package io.sierra.server.resp;

/** The RESP type of a request element. Ordinary clients send only bulk strings. */
public enum ArgumentKind {
    /** {@code $}, or a word of an inline command. */
    BULK("string"),
    /** {@code +}. */
    SIMPLE("string"),
    /** {@code =} with the format {@code txt}. */
    VERBATIM("string"),
    /** {@code =} with another format, which no argument accepts. */
    OTHER_VERBATIM("string"),
    /** {@code :}, validated to fit a signed 64-bit integer. */
    NUMBER("number"),
    /** <code>(</code>, not validated. */
    BIG_NUMBER("number"),
    /** {@code _}. */
    NULL("null"),
    /** {@code #}. */
    BOOLEAN("boolean"),
    /** {@code ,}. */
    DOUBLE("double"),
    /** {@code *} inside a request; its elements are dropped. */
    ARRAY("array"),
    /** {@code %}; its entries are dropped. */
    MAP("map"),
    /** {@code ~}; its elements are dropped. */
    SET("set"),
    /** {@code >}; its elements are dropped. */
    PUSH("push"),
    /** {@code -} or {@code !}. */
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

    /** Returns true if an element of this type can be a command name. */
    public boolean canBeName() {
        return isText() || this == BIG_NUMBER;
    }
}
