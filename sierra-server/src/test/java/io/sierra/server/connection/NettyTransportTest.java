package io.sierra.server.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.epoll.Epoll;
import io.sierra.testing.ChildJvm;
import io.sierra.testing.IntegrationTest;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests epoll when Netty cannot unpack its library, as with a noexec {@code /tmp}. */
@EnabledOnOs(OS.LINUX)
@IntegrationTest
final class NettyTransportTest {
    private static final String LIBRARY = "libnetty_transport_native_epoll_x86_64.so";

    @TempDir Path libraries;

    /** A program that prints its I/O model and the reason why epoll is unavailable. */
    static final class IoModelPrinter {
        private IoModelPrinter() {}

        public static void main(String[] arguments) {
            System.out.print(NettyTransport.best().name() + " " + NettyTransport.whyNoEpoll());
        }
    }

    @Test
    void epoll_loadsFromTheLibraryPathWithoutUnpacking() throws Exception {
        assumeTrue(
                Epoll.isAvailable() && System.getProperty("os.arch").equals("amd64"),
                "needs epoll on amd64");
        assertThat(runPrinter()).startsWith("nio ").contains("/proc/self");

        try (InputStream library = Epoll.class.getResourceAsStream("/META-INF/native/" + LIBRARY)) {
            Files.copy(Objects.requireNonNull(library), libraries.resolve(LIBRARY));
        }
        assertThat(runPrinter()).isEqualTo("epoll null");
    }

    /** Runs the program in a process that has no writable directory for native libraries. */
    private String runPrinter() throws Exception {
        Process process =
                new ProcessBuilder(
                                ChildJvm.JAVA,
                                ChildJvm.QUICK_START,
                                "@" + Path.of("..", "bin", "jvm.options"),
                                "-Dio.netty.native.workdir=/proc/self",
                                "-Djava.library.path=" + libraries,
                                "-cp",
                                System.getProperty("java.class.path"),
                                IoModelPrinter.class.getName())
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        String out = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).isZero();
        return out;
    }
}
