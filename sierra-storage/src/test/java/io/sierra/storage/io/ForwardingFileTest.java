package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ForwardingFileTest {
    /** An inherited default method would describe a plain file, whatever the view wraps. */
    @Test
    void noDefaultMethodIsInherited() {
        assertThat(ForwardingFile.class.getMethods())
                .noneMatch(method -> method.getDeclaringClass() == DeviceFile.class);
    }
}
