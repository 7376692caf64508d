package io.sierra.storage.meta;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.FileOwnership;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The files through which {@code backup --dir}, which has neither an address nor a login, asks a
 * running cluster node for the cluster's committed ends. The tool creates an empty request file.
 * The node writes a reply file if it can answer, and then deletes the request in any case.
 */
public record BackupRequestFiles(Path directory) {
    private static final String REQUEST = "backup-request-";
    private static final String REPLY = "backup-reply-";

    /** Creates a request, and returns its id. */
    public String createRequest() throws IOException {
        String id = UUID.randomUUID().toString();
        FileOwnership.assignOwner(Files.createFile(directory.resolve(REQUEST + id)));
        return id;
    }

    public boolean isPending(String id) {
        return Files.exists(directory.resolve(REQUEST + id));
    }

    public List<String> pendingIds() throws IOException {
        return idsOf(REQUEST);
    }

    /** Writes the exclusive end of each partition, in the order of the partition ids. */
    public void writeReply(String id, List<Long> ends) throws IOException {
        Path temporary = directory.resolve(REPLY + id + AtomicFile.TEMPORARY_SUFFIX);
        Files.write(temporary, ends.stream().map(String::valueOf).toList());
        Files.move(temporary, directory.resolve(REPLY + id), StandardCopyOption.ATOMIC_MOVE);
    }

    public Optional<List<Long>> readReply(String id) throws IOException {
        try {
            List<String> lines = Files.readAllLines(directory.resolve(REPLY + id));
            return Optional.of(lines.stream().map(Long::valueOf).toList());
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    public void deleteRequest(String id) throws IOException {
        Files.deleteIfExists(directory.resolve(REQUEST + id));
    }

    public void deleteReply(String id) throws IOException {
        Files.deleteIfExists(directory.resolve(REPLY + id));
    }

    /** Deletes the replies that killed tools have left. */
    public void deleteAllReplies() throws IOException {
        for (String id : idsOf(REPLY)) {
            deleteReply(id);
        }
    }

    private List<String> idsOf(String prefix) throws IOException {
        List<String> ids = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                String name = directory.relativize(file).toString();
                if (name.startsWith(prefix)) {
                    ids.add(name.substring(prefix.length()));
                }
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        return ids;
    }
}
