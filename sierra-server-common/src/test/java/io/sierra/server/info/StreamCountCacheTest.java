package io.sierra.server.info;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.FakeNode;
import io.sierra.storage.read.EventReader;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class StreamCountCacheTest {

    /** A count that is in progress may have begun before the caller's last append. */
    @Test
    void refreshesDuringACount_shareOneLaterCount() {
        AtomicInteger counts = new AtomicInteger();
        CompletableFuture<Void> hasBegun = new CompletableFuture<>();
        CompletableFuture<Void> mayContinue = new CompletableFuture<>();
        try (FakeNode node = new FakeNode()) {
            InvocationHandler pausing =
                    (_, method, arguments) -> {
                        Object result = method.invoke(node.reader(), arguments);
                        if (method.getName().equals("watermarks")) {
                            counts.incrementAndGet();
                            hasBegun.complete(null);
                            var _ = mayContinue.join();
                        }
                        return result;
                    };
            EventReader reader =
                    (EventReader)
                            Proxy.newProxyInstance(
                                    EventReader.class.getClassLoader(),
                                    new Class<?>[] {EventReader.class},
                                    pausing);
            StreamCountCache cache = new StreamCountCache(node.partitioning(), reader);
            cache.refresh(() -> {});
            var _ = hasBegun.join();
            CompletableFuture<Integer> first = new CompletableFuture<>();
            CompletableFuture<Integer> second = new CompletableFuture<>();

            cache.refresh(() -> first.complete(counts.get()));
            cache.refresh(() -> second.complete(counts.get()));
            mayContinue.complete(null);

            assertThat(first.join()).isEqualTo(2);
            assertThat(second.join()).isEqualTo(2);
        }
    }
}
