package io.sierra.client.internal.projection;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Properties;

/** Keeps a processor's checkpoints in a properties file, which each change replaces atomically. */
public final class FileCheckpointStore implements CheckpointStore {
    private final Path folder;
    private final Path file;

    public FileCheckpointStore(Path folder, String processor) {
        this.folder = folder;
        this.file = folder.resolve(URLEncoder.encode(processor, UTF_8) + ".properties");
    }

    @Override
    public <T> T transact(Transaction<T> transaction) throws Exception {
        synchronized (FileCheckpointStore.class) { // the file lock excludes only other processes
            if (!Files.isDirectory(folder)) { // on Java 17, createDirectories fails on a symlink
                Files.createDirectories(folder);
            }
            try (FileChannel lock = open(file.resolveSibling(file.getFileName() + ".lock"))) {
                var unused = lock.lock();
                CheckpointPropertiesEditor lines = new CheckpointPropertiesEditor(new Properties());
                if (Files.exists(file)) {
                    lines.properties().load(new StringReader(Files.readString(file)));
                }
                Map<Object, Object> before = Map.copyOf(lines.properties());
                T result = transaction.run(lines);
                if (!lines.properties().equals(before)) {
                    write(lines.properties());
                }
                return result;
            }
        }
    }

    private static FileChannel open(Path path) throws IOException {
        return FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    private void write(Properties properties) throws IOException {
        StringWriter text = new StringWriter();
        properties.store(text, /* comments= */ null);
        Path next = file.resolveSibling(file.getFileName() + ".new");
        Files.deleteIfExists(next);
        try (FileChannel out = open(next)) {
            ByteBuffer bytes = UTF_8.encode(text.toString());
            while (bytes.hasRemaining()) {
                out.write(bytes);
            }
            out.force(true);
        }
        Files.move(next, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
    }
}
