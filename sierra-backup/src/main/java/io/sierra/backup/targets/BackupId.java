package io.sierra.backup.targets;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.regex.Pattern;

/**
 * Formats and parses backup ids. An id is a UTC timestamp. In a full backup (base) of a continuous
 * backup, it is followed by the number of the last delta that the base includes.
 */
public final class BackupId {
    private static final Pattern ID =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\d\\.\\d{3}Z(_\\d{1,18})?");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS'Z'").withZone(ZoneOffset.UTC);

    private BackupId() {}

    public static String of(long millis) {
        return TIME.format(Instant.ofEpochMilli(millis));
    }

    public static String ofBase(long millis, long deltaNumber) {
        return of(millis) + "_" + deltaNumber;
    }

    public static boolean isValid(String id) {
        return ID.matcher(id).matches();
    }

    public static boolean isBase(String id) {
        return id.contains("_");
    }

    public static long millisOf(String id) {
        return Instant.from(TIME.parse(id.split("_", -1)[0])).toEpochMilli();
    }

    public static long deltaNumberOf(String baseId) {
        return Long.parseLong(baseId.split("_", -1)[1]);
    }
}
