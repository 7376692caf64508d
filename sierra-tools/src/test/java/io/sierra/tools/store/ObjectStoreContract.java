package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.targets.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The behavior that directories and buckets share. */
abstract class ObjectStoreContract {
    abstract ObjectStore open(String name) throws IOException;

    @Test
    void concurrentCreates_haveOneWinner() throws Exception {
        try (ObjectStore store = open("race");
                var threads = Executors.newFixedThreadPool(4)) {
            List<Callable<Boolean>> writers = new ArrayList<>();
            for (byte writer = 0; writer < 4; writer++) {
                byte[] contents = {writer};
                writers.add(() -> store.create("log/1", contents));
            }
            List<Boolean> results =
                    threads.invokeAll(writers).stream().map(Future::resultNow).toList();

            assertThat(results).containsOnlyOnce(true);
            assertThat(store.create("log/1", new byte[4 << 20])).isFalse();
            assertThat(store.read("log/1")).containsExactly(results.indexOf(true));
        }
    }

    @Test
    void read_stopsAtTheEndOfTheObject() throws IOException {
        try (ObjectStore store = open("ranges")) {
            store.create("a", new byte[] {1, 2, 3});
            store.create("empty", new byte[0]);

            assertThat(store.read("a", 1, 1)).containsExactly(2);
            assertThat(store.read("a", 1, 9)).containsExactly(2, 3);
            assertThat(store.read("a", 1, 0)).isEmpty();
            assertThat(store.read("a", 3, 9)).isEmpty();
            assertThat(store.read("empty")).isEmpty();
        }
    }

    @Test
    void deletedObject_isMissing() throws IOException {
        try (ObjectStore store = open("deletion")) {
            store.create("a", new byte[1]);
            store.delete("a");
            store.delete("a");

            assertThat(store.stat("a")).isEmpty();
            assertThatThrownBy(() -> store.read("a")).isInstanceOf(NoSuchFileException.class);
        }
    }

    @Test
    void put_replacesAnObjectWithALargeFile(@TempDir Path staging) throws IOException {
        byte[] contents = new byte[S3ObjectStore.PART_BYTES + 1];
        new Random(1).nextBytes(contents);
        try (ObjectStore store = open("large")) {
            store.put("a", Files.write(staging.resolve("small"), new byte[1]));
            store.put("a", Files.write(staging.resolve("large"), contents));

            assertThat(store.stat("a").orElseThrow().size()).isEqualTo(contents.length);
            assertThat(Arrays.mismatch(store.read("a"), contents)).isEqualTo(-1);
        }
    }

    @Test
    void list_omitsForeignFiles_andStillFillsItsLimit() throws IOException {
        try (ObjectStore store = open("browsed")) {
            for (String key :
                    List.of(".DS_Store", "log/._1", "log/._2", "log/1", "log/2", "log/@eaDir/1")) {
                store.create(key, new byte[1]);
            }

            assertThat(store.list("log", "", 1))
                    .map(ObjectStore.Entry::key)
                    .containsExactly("log/1");
            assertThat(store.list("", "", 9))
                    .map(ObjectStore.Entry::key)
                    .containsExactly("log/1", "log/2");
        }
    }

    @Test
    void list_continuesAcrossPages() throws IOException {
        List<String> keys =
                IntStream.range(10_000, 11_010).mapToObj(number -> "log/" + number).toList();
        try (ObjectStore store = open("pages")) {
            for (String key : keys) store.create(key, new byte[1]);

            assertThat(store.list("log", "", 5_000)).map(ObjectStore.Entry::key).isEqualTo(keys);
            assertThat(store.list("log", keys.get(1), 1_005))
                    .map(ObjectStore.Entry::key)
                    .isEqualTo(keys.subList(2, 1_007));
        }
    }

    @Test
    void list_staysWithinTheTargetAndTheFolder() throws IOException {
        try (ObjectStore store = open("shop");
                ObjectStore neighbor = open("shop2")) {
            neighbor.create("log/0", new byte[1]);
            for (String key : List.of("log/3", "log/1", "log/2", "logs/a/1"))
                store.create(key, new byte[1]);

            assertThat(store.list("", "", 9))
                    .map(ObjectStore.Entry::key)
                    .containsExactly("log/1", "log/2", "log/3", "logs/a/1");
            assertThat(store.list("log", "log/1", 9))
                    .map(ObjectStore.Entry::key)
                    .containsExactly("log/2", "log/3");
            assertThat(store.list("log", "", 1))
                    .map(ObjectStore.Entry::key)
                    .containsExactly("log/1");
            assertThat(store.list("other", "", 9)).isEmpty();
        }
    }
}
