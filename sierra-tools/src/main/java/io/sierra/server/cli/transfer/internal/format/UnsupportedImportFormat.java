package io.sierra.server.cli.transfer.internal.format;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.stream.Stream;

/** File formats that users pass to import by mistake, with their magic bytes and a converter. */
public enum UnsupportedImportFormat {
    UTF_32_LITTLE("fffe0000", "is UTF-32", "iconv -f UTF-32 -t UTF-8"),
    UTF_32_BIG("0000feff", "is UTF-32", "iconv -f UTF-32 -t UTF-8"),
    UTF_16_LITTLE("fffe", "is UTF-16", "iconv -f UTF-16 -t UTF-8"),
    UTF_16_BIG("feff", "is UTF-16", "iconv -f UTF-16 -t UTF-8"),
    UTF_16_LITTLE_UNMARKED("7b00", "is UTF-16", "iconv -f UTF-16LE -t UTF-8"),
    UTF_16_BIG_UNMARKED("007b", "is UTF-16", "iconv -f UTF-16BE -t UTF-8"),
    ZIP("504b0304", "is a zip file", "unzip -p"),
    ZSTD("28b52ffd", "is compressed with zstd", "zstd -dc"),
    XZ("fd377a585a00", "is compressed with xz", "xz -dc"),
    BZIP2("425a68", "is compressed with bzip2", "bzip2 -dc");

    /** The length of the longest magic byte sequence. */
    public static final int HEAD_BYTES = 6;

    @SuppressWarnings("ImmutableEnumChecker") // the array never changes
    private final byte[] magic;

    private final String description;
    private final String converter;

    UnsupportedImportFormat(String magic, String description, String converter) {
        this.magic = HexFormat.of().parseHex(magic);
        this.description = description;
        this.converter = converter;
    }

    /** Detects the format from a file's first bytes; returns empty if none matches. */
    public static Optional<UnsupportedImportFormat> of(byte[] head) {
        return Stream.of(values()).filter(format -> format.matches(head)).findFirst();
    }

    private boolean matches(byte[] head) {
        return head.length >= magic.length
                && Arrays.equals(head, 0, magic.length, magic, 0, magic.length);
    }

    /** Returns an error message that names the format and how to convert the file. */
    public String problem() {
        return "%s, but import reads only UTF-8, plain or compressed with gzip; convert it with %s"
                .formatted(description, converter);
    }
}
