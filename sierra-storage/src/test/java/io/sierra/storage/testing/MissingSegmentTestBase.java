package io.sierra.storage.testing;

import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A closed store with three sealed segments and an open one. */
public abstract class MissingSegmentTestBase {
    protected static final int FILLER = 4;
    protected TestStore disk;

    @BeforeEach
    protected void fillThreeSegments() throws IOException {
        disk = new TestStore(5);
        for (int segment = 0; segment < 3; segment++) {
            disk.append(segment, "in " + segment);
            while (disk.bucket().status().segments() == segment + 1) {
                disk.append(FILLER, "x".repeat(20_000));
            }
        }
        disk.append(3, "in 3");
        disk.awaitIndexes();
        disk.shutDown();
    }

    @AfterEach
    protected void close() throws IOException {
        disk.close();
    }

    protected void deleteDirectory(int segment) throws IOException {
        String directory = "buckets/00000/segments/%010d".formatted(segment);
        for (String name : disk.disk().list(directory)) {
            disk.disk().delete(directory + "/" + name);
        }
        disk.disk().delete(directory);
        disk.disk().syncDirectory("buckets/00000/segments");
    }
}
