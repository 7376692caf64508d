package io.sierra.client.internal.sql;

import java.sql.SQLException;

/** Classifies the errors that MySQL reports with an unspecific SQLSTATE, by their error codes. */
final class MySqlErrors {

    private MySqlErrors() {}

    /** Returns true if the values in a statement can cause this error. */
    static boolean isDataError(SQLException failure) {
        int code = failure.getErrorCode();
        return switch (String.valueOf(failure.getSQLState())) {
            case "HY000" -> isGeneralDataError(code);
            case "42000" -> isSyntaxDataError(code);
            default -> false;
        };
    }

    /** Returns true if the server has rejected a write because the server is read-only. */
    static boolean isReadOnly(SQLException failure) {
        int code = failure.getErrorCode();
        return "HY000".equals(failure.getSQLState()) && (code == 1290 || code == 1836);
    }

    private static boolean isSyntaxDataError(int code) {
        return switch (code) {
            case 1118, 1162 -> true; // row or string too large
            case 1172 -> true; // several rows for SELECT INTO
            case 1139 -> true; // regular expression
            case 3143, 3149, 3153, 3165 -> true; // JSON path
            case 3057, 3131, 4163 -> true; // name of a lock
            default -> false;
        };
    }

    private static boolean isGeneralDataError(int code) {
        return switch (code) {
            case 1369, 1644, 3819, 3934 -> true; // view check, SIGNAL, CHECK, JSON schema
            case 1364, 1423 -> true; // no value for a required column
            case 1210, 1366, 1411, 1525, 3064, 4074 -> true; // invalid value or argument
            case 1267, 1270, 1271, 1300, 3854, 3988 -> true; // text outside the character set
            case 1298, 1299, 1649, 3997 -> true; // time zone or locale
            case 1526, 1591, 1748 -> true; // no table partition for the value
            case 1256, 1260, 1301, 1648, 1713 -> true; // value too large
            case 3905, 3906 -> true; // array too large for a multi-valued index
            case 3008, 3636 -> true; // cascade or recursion too deep
            case 1258, 1259, 1882, 3513, 3514 -> true; // compressed, encrypted or binary operand
            case 3069, 3070, 3071, 3072, 3073, 3672, 3908 -> true; // JSON and GeoJSON
            case 3033, 3034, 3055, 3122, 3134, 3643 -> true; // geometry
            case 3038, 3039, 3040, 3041, 3042, 3043 -> true; // geometric computation
            case 6136, 6137, 6138 -> true; // vector
            case 3887, 3900, 4007 -> true; // regular expression, as is the range below
            default -> code >= 3684 && code <= 3700;
        };
    }
}
