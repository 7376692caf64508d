package com.example.modular;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sierra.server.SierraServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ApplicationTest {
    @Test
    void serverOnModulePath_acceptsAppend(@TempDir Path directory) throws IOException {
        Application.appendThroughServer(directory);
    }

    @Test
    void serverModule_readsTheClassPath() {
        Module server = SierraServer.class.getModule();

        assertEquals("sierra.server", server.getName());
        assertTrue(server.canRead(ClassLoader.getSystemClassLoader().getUnnamedModule()));
    }
}
