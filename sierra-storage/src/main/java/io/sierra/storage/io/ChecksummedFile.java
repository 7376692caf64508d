package io.sierra.storage.io;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * A small text file whose last line is the CRC-32C of all earlier lines. The line is a tab, the 32
 * bits from the highest to the lowest as spaces (0) and tabs (1), and a line feed.
 *
 * <p>The line is white space because releases before 0.10.0 reject unknown fields and any other
 * trailing content. These releases drop the line when they rewrite a file, so a checksum is never
 * stale. A file whose last line has no tab has no checksum, and is accepted.
 */
public final class ChecksummedFile {
    private ChecksummedFile() {}

    /** Atomically and durably writes the text, followed by its checksum. */
    public static void write(Device device, String path, byte[] text) throws IOException {
        AtomicFile.write(device, path, withChecksum(text));
    }

    /**
     * Returns a file's text, without the checksum.
     *
     * @throws CorruptFileException if the file is empty or its checksum does not match
     */
    public static byte[] read(Device device, String path) throws IOException {
        return verifyAndStrip(AtomicFile.read(device, path));
    }

    /** Appends a line feed if the text does not end with one, and then the checksum. */
    public static byte[] withChecksum(byte[] text) {
        String lines = new String(text, ISO_8859_1);
        if (!lines.endsWith("\n")) {
            lines += "\n";
        }
        return (lines + checksumLineOf(lines.getBytes(ISO_8859_1))).getBytes(ISO_8859_1);
    }

    /** Like {@link #read}, for the contents of a file. */
    public static byte[] verifyAndStrip(byte[] file) throws CorruptFileException {
        if (file.length == 0) {
            throw new CorruptFileException("the file is empty");
        }
        if (!hasChecksum(file)) {
            return file;
        }
        String line = lastLineOf(file);
        byte[] text = Arrays.copyOf(file, file.length - line.length());
        if (!line.equals(checksumLineOf(text))) {
            throw new CorruptFileException("the checksum does not match");
        }
        return text;
    }

    /** Returns true if the contents end with a checksum, which may be wrong. */
    public static boolean hasChecksum(byte[] file) {
        return lastLineOf(file).contains("\t");
    }

    public static long checksumOf(byte[] text) {
        CRC32C checksum = new CRC32C();
        checksum.update(text);
        return checksum.getValue();
    }

    private static String lastLineOf(byte[] file) {
        String lines = new String(file, ISO_8859_1);
        return lines.substring(lines.lastIndexOf('\n', lines.length() - 2) + 1);
    }

    private static String checksumLineOf(byte[] text) {
        long checksum = checksumOf(text);
        StringBuilder line = new StringBuilder("\t");
        for (int bit = Integer.SIZE - 1; bit >= 0; bit--) {
            line.append(((checksum >>> bit) & 1) == 0 ? ' ' : '\t');
        }
        return line.append('\n').toString();
    }
}
