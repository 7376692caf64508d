package io.sierra.storage.testing;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Searches every byte of a device for a text. */
public final class DiskContentSearcher {
    private static final int COMPARED_BYTES = 16;
    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private DiskContentSearcher() {}

    /** Returns the files that contain the text. */
    public static List<String> in(Device device, String text) throws IOException {
        List<String> found = new ArrayList<>();
        for (String file : files(device, "")) {
            if (count(device, file, text) > 0) {
                found.add(file);
            }
        }
        return found;
    }

    /** Returns the files that contain any of the texts, comparing only their first bytes. */
    public static List<String> in(Device device, List<byte[]> texts) throws IOException {
        Map<Long, byte[]> byStart = new HashMap<>();
        for (byte[] text : texts) {
            if (text.length >= COMPARED_BYTES) {
                byStart.put((long) LONG.get(text, 0), text);
            }
        }
        List<String> found = new ArrayList<>();
        for (String file : files(device, "")) {
            byte[] contents = contentsOf(device, file);
            for (int at = 0; at + COMPARED_BYTES <= contents.length; at++) {
                byte[] text = byStart.get((long) LONG.get(contents, at));
                int end = at + COMPARED_BYTES;
                if (text != null && Arrays.equals(contents, at, end, text, 0, COMPARED_BYTES)) {
                    found.add(file + " at " + at);
                }
            }
        }
        return found;
    }

    /** Returns how often the text occurs in the file. */
    public static int count(Device device, String file, String text) {
        try {
            // Latin-1 maps each byte to one character.
            String contents = new String(contentsOf(device, file), StandardCharsets.ISO_8859_1);
            String wanted =
                    new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
            int count = 0;
            for (int at = contents.indexOf(wanted);
                    at >= 0;
                    at = contents.indexOf(wanted, at + 1)) {
                count++;
            }
            return count;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** For a compressed file, returns the decoded bytes and then the stored bytes. */
    private static byte[] contentsOf(Device device, String path) throws IOException {
        try (DeviceFile file = device.openForReading(path)) {
            long storedBytes = file.compressedSegment() == null ? 0 : file.physicalFile().size();
            ByteBuffer bytes = ByteBuffer.allocate((int) (file.size() + storedBytes));
            file.read(bytes, 0);
            if (storedBytes > 0) {
                file.physicalFile().read(bytes, 0);
            }
            return bytes.array();
        }
    }

    private static List<String> files(Device device, String directory) throws IOException {
        List<String> files = new ArrayList<>();
        for (String name : device.list(directory)) {
            String path = directory.isEmpty() ? name : directory + "/" + name;
            List<String> inside = files(device, path);
            if (inside.isEmpty() && isFile(device, path)) {
                files.add(path);
            } else {
                files.addAll(inside);
            }
        }
        return files;
    }

    private static boolean isFile(Device device, String path) {
        try {
            device.openForReading(path).close();
            return true;
        } catch (IOException | RuntimeException _) {
            return false; // a directory
        }
    }
}
