package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.text.UuidParser;
import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads values as databases, spreadsheets and reports write them, and rejects those that have lost
 * their meaning on the way.
 */
final class ForeignValues {
    /** 1.23457E+17, also after a prefix, and with a decimal comma or without the plus. */
    private static final Pattern ROUNDED =
            Pattern.compile("(?i)(?:(?:.*\\D)?\\d[.,]\\d+E\\+|-?\\d[.,]\\d+E|-?\\dE\\+)\\d{1,3}");

    /** A whole number as 12.0, or with separators between its thousands. */
    private static final Pattern FORMATTED =
            Pattern.compile("\\d+[.,]0+|[1-9]\\d{0,2}([.,'\\h])\\d{3}(?:\\1\\d{3})*(?:[.,]0+)?");

    private static final String LITERAL_ID_HINT = ", or pass --literal if that is the exact id";

    private static final Pattern BINARY = Pattern.compile("(?i)(?:0|\\\\{1,2})x\\p{XDigit}+");
    private static final Pattern BYTEA = Pattern.compile("\\\\{1,2}x(\\p{XDigit}*)");
    private static final Pattern VERSION = Pattern.compile("\\s*(\\d{1,18})(\\.0*)?\\s*");
    private static final Pattern DASH = Pattern.compile("\\h*[\\p{Pd}\u2212]+\\h*");
    private static final int MAX_LONG_DIGITS = 18;

    private ForeignValues() {}

    static UUID uuid(ImportField field, String text) throws BadLineException {
        UUID uuid = UuidParser.parse(text.getBytes(UTF_8));
        if (uuid != null) {
            return uuid;
        }
        String advice =
                field == ImportField.EVENT_ID
                        ? "to give the events new ids, pass --ignore-field event_id"
                        : "to use each stream's default key, pass --ignore-field partition_key";
        String cause = "";
        if (BINARY.matcher(text).matches()) {
            cause = "; the byte order of a binary column is ambiguous, so export it as UUID text";
        } else if (isRounded(text)) {
            cause = ", a number that a spreadsheet has rounded";
        }
        throw new BadLineException(
                "%s must be a UUID, not %s%s%s"
                        .formatted(
                                field,
                                TextExcerpt.of(text),
                                cause,
                                field == ImportField.AFTER_EVENT_ID ? "" : "; " + advice));
    }

    /** Parses a version, which CSV and many JSON writers give as a string. */
    static long version(String text) throws BadLineException {
        long plain = wholeNumber(text);
        if (plain >= 0) {
            return plain;
        }
        Matcher number = VERSION.matcher(text);
        if (number.matches()) {
            return Long.parseLong(number.group(1));
        }
        if (isRounded(text)) {
            throw new BadLineException(rounded(ImportField.STREAM_VERSION, text));
        }
        throw new BadLineException(
                "stream_version must be a whole number from 0, not %s; to append in the order of the file, pass --ignore-field stream_version"
                        .formatted(TextExcerpt.of(text)));
    }

    /** Returns the value of a text of up to 18 digits without a leading zero, or else -1. */
    static long wholeNumber(String text) {
        int length = text.length();
        if (length == 0 || length > MAX_LONG_DIGITS || (length > 1 && text.charAt(0) == '0')) {
            return -1;
        }
        long number = 0;
        for (int i = 0; i < length; i++) {
            int digit = text.charAt(i) - '0';
            if (digit < 0 || digit > 9) {
                return -1;
            }
            number = 10 * number + digit;
        }
        return number;
    }

    /** Returns true for a number with an exponent, in which different ids may have become equal. */
    static boolean isRounded(String text) {
        int exponent = text.length();
        while (exponent > 0 && Character.isDigit(text.charAt(exponent - 1))) {
            exponent--;
        }
        boolean mayBeExponent = exponent > 0 && "+Ee".indexOf(text.charAt(exponent - 1)) >= 0;
        return mayBeExponent && ROUNDED.matcher(text).matches();
    }

    static String rounded(ImportField field, String text) {
        return "%s %s looks like a number that a spreadsheet has rounded; export the file again from its source, with the column as text"
                .formatted(field, TextExcerpt.of(text));
    }

    /** Rejects a numeric stream id that a spreadsheet has rounded or, in CSV, formatted. */
    static void rejectFormattedId(String stream, boolean isCsv) throws BadLineException {
        if (isRounded(stream)) {
            throw new BadLineException(rounded(ImportField.STREAM, stream) + LITERAL_ID_HINT);
        }
        if (isCsv
                && Character.isDigit(stream.charAt(0))
                && wholeNumber(stream) < 0
                && FORMATTED.matcher(stream).matches()) {
            throw new BadLineException(
                    "stream %s looks like a formatted number; write only its digits%s"
                            .formatted(TextExcerpt.of(stream), LITERAL_ID_HINT));
        }
    }

    /** Rejects the spaces of a padded column, which would make another stream or event name. */
    static void rejectPadding(ImportField field, String text) throws BadLineException {
        if (!text.isEmpty()
                && (Character.isSpaceChar(text.charAt(0))
                        || Character.isSpaceChar(text.charAt(text.length() - 1)))) {
            throw new BadLineException(
                    "%s '%s' starts or ends with a space; remove the spaces, or pass --literal to store them"
                            .formatted(field, TextExcerpt.of(text)));
        }
    }

    /** Rejects the dash with which a report shows an empty value. */
    static void rejectDash(ImportField field, String text) throws BadLineException {
        if (!text.isEmpty()
                && !Character.isLetterOrDigit(text.charAt(0))
                && text.charAt(0) != '{'
                && DASH.matcher(text).matches()) {
            throw new BadLineException(
                    "%s is only a dash (%s), which may stand for an empty value; remove the dashes, or pass --literal to store them"
                            .formatted(field, text.strip()));
        }
    }

    /** Decodes PostgreSQL's hexadecimal format of bytea, such as {@code \x7b7d}. */
    static byte[] bytea(ImportField field, byte[] data, ImportParsingOptions.@Nullable Bytea choice)
            throws BadLineException {
        if (data.length < 2 || data[0] != '\\' || choice == ImportParsingOptions.Bytea.KEEP) {
            return data;
        }
        String text = new String(data, ISO_8859_1);
        Matcher bytea = BYTEA.matcher(text);
        if (!bytea.matches() || (text.length() - bytea.start(1)) % 2 != 0) {
            return data;
        }
        boolean isDoubled = data[1] == '\\';
        if (choice != null && !isDoubled) {
            return HexFormat.of().parseHex(text, bytea.start(1), text.length());
        }
        throw new BadLineException(
                "%s looks like a bytea value of PostgreSQL: %s; to store the text, add --bytea keep"
                        .formatted(
                                field,
                                isDoubled ? EventLineReader.COPY_HINT : "add --bytea decode"));
    }
}
