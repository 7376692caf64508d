package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.StoreReader;
import java.lang.reflect.Method;
import org.junit.jupiter.api.Test;

final class StandaloneReaderTest {
    /** An inherited default would be correct, but would bypass the store's caches and indexes. */
    @Test
    void everyMethodThatTheStoreImplements_isForwarded() throws NoSuchMethodException {
        for (Method method : EventReader.class.getMethods()) {
            if (implementerOf(method, StoreReader.class).equals(StoreReader.class)) {
                assertThat(implementerOf(method, StandaloneReader.class))
                        .as(method.toString())
                        .isEqualTo(StandaloneReader.class);
            }
        }
    }

    private static Class<?> implementerOf(Method method, Class<?> reader)
            throws NoSuchMethodException {
        return reader.getMethod(method.getName(), method.getParameterTypes()).getDeclaringClass();
    }
}
