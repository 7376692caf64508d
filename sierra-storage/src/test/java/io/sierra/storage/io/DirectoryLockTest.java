package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.sierra.testing.ChildJvm;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
class DirectoryLockTest {
    private static final String OWN_PID = Long.toString(ProcessHandle.current().pid());

    @TempDir private Path directory;

    @Test
    void lock_sameDirectoryViaSymlink_isRejected() throws IOException {
        Path link = directory.resolve("link");
        Files.createSymbolicLink(link, Files.createDirectory(directory.resolve("real")));
        Device first = FileDevice.open(directory.resolve("real"));
        first.lock();
        try (Device second = FileDevice.open(link)) {
            assertThatIOException().isThrownBy(second::lock).withMessageContaining("in use");
            first.close();
            second.lock();
        }
    }

    @Test
    void rejectedSecondLockInSameProcess_stillExcludesOtherProcesses() throws Exception {
        try (Device first = FileDevice.open(directory);
                Device second = FileDevice.open(directory)) {
            first.lock();
            assertThatIOException().isThrownBy(second::lock);
            assertThat(lockInOtherProcess())
                    .endsWith("is in use by process " + ProcessHandle.current().pid());
        }
        assertThat(lockInOtherProcess()).isEqualTo("locked");
    }

    @Test
    void lock_heldByOtherProcess_failsWithItsPid() throws Exception {
        Process other = start(directory, "hold");
        try (BufferedReader output = other.inputReader();
                Device device = FileDevice.open(directory)) {
            assertThat(output.readLine()).isEqualTo("locked");
            assertThatIOException()
                    .isThrownBy(device::lock)
                    .withMessage(directory.toRealPath() + " is in use by process " + other.pid());
            other.destroyForcibly().waitFor();
            device.lock();
        }
    }

    /** Older releases read and write only the first 20 bytes of the lock file. */
    @Test
    void lockFile_startsWithPidInOldFormat() throws IOException {
        Files.writeString(directory.resolve("LOCK"), "99999999999999999  \n");
        try (Device device = FileDevice.open(directory)) {
            device.lock();
            assertThat(Files.readString(directory.resolve("LOCK")).substring(0, 20).strip())
                    .isEqualTo(OWN_PID);
        }
        assertThat(Files.readString(directory.resolve("LOCK"))).hasSize(20).startsWith(OWN_PID);
    }

    @Test
    void lock_diskFull_succeeds() throws IOException {
        Path full = Path.of("/dev/full");
        assumeThat(full).exists();
        Path link = Files.createSymbolicLink(directory.resolve("LOCK"), full);
        Device device = FileDevice.open(directory);
        device.lock();
        assertThatIOException().isThrownBy(device::lock);
        device.close();
        Files.delete(link);
    }

    @Test
    void lock_fromAnotherClassLoader_isRejectedAndKeepsLock() throws Exception {
        try (Device device = FileDevice.open(directory);
                URLClassLoader loader = new URLClassLoader(classPath(), null)) {
            device.lock();
            Class<?> type = loader.loadClass(FileDevice.class.getName());
            Object second = type.getMethod("open", Path.class).invoke(null, directory);
            assertThatExceptionOfType(InvocationTargetException.class)
                    .isThrownBy(() -> type.getMethod("lock").invoke(second))
                    .havingCause()
                    .isInstanceOf(IOException.class)
                    .withMessageEndingWith(OWN_PID + ": this process has already opened it");
            assertThat(lockInOtherProcess()).endsWith("is in use by process " + OWN_PID);
        }
    }

    private static URL[] classPath() throws IOException {
        List<URL> urls = new ArrayList<>();
        for (String path : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            urls.add(Path.of(path).toUri().toURL());
        }
        return urls.toArray(URL[]::new);
    }

    /** Copying the file releases the POSIX lock, so the file's text must exclude others. */
    @Test
    void lockFileCopiedByHolder_stillExcludesOtherProcesses() throws Exception {
        try (Device device = FileDevice.open(directory)) {
            device.lock();
            Path copy = Files.createDirectory(directory.resolve("copy"));
            Files.copy(directory.resolve("LOCK"), copy.resolve("LOCK"));
            assertThat(lockInOtherProcess()).endsWith("is in use by process " + OWN_PID);
            assertThat(lockInOtherProcess(copy)).as("the copy is free").isEqualTo("locked");
            device.requireLockHeld();
        }
        assertThat(lockInOtherProcess()).isEqualTo("locked");
    }

    @Test
    void lockHolder_isStillReportedAfterItReadsItsOwnLockFile() throws Exception {
        Process other = start(directory, "copy");
        try (BufferedReader output = other.inputReader();
                Device device = FileDevice.open(directory)) {
            assertThat(output.readLine()).isEqualTo("locked");
            assertThat(device.lockHolder()).contains(Long.toString(other.pid()));
            other.destroyForcibly().waitFor();
            assertThat(device.lockHolder()).isEmpty();
        }
    }

    /** Processes in different containers often have the same PID. */
    @Test
    void requireLock_throwsIfAnOlderVersionWithTheSamePidTookTheLock() throws IOException {
        try (Device device = FileDevice.open(directory)) {
            device.requireLockHeld();
            device.lock();
            device.requireLockHeld();
            try (DeviceFile file = device.open("LOCK")) {
                file.write(AsciiFileHelper.of("%-19s\n".formatted(OWN_PID)), 0);
            }
            assertThatIOException()
                    .isThrownBy(device::requireLockHeld)
                    .withMessageStartingWith(
                            "another process has locked " + directory.toRealPath());
        }
    }

    @Test
    void lock_onAnInterruptedThread_lastsUntilClose() throws Exception {
        try (Device device = FileDevice.open(directory)) {
            Thread.currentThread().interrupt();
            device.lock();
            device.requireLockHeld();
            assertThat(Thread.interrupted()).isTrue();
            assertThat(lockInOtherProcess()).endsWith("is in use by process " + OWN_PID);
            Thread.currentThread().interrupt();
        }
        assertThat(Thread.interrupted()).isTrue();
        assertThat(lockInOtherProcess()).isEqualTo("locked");
    }

    @Test
    @Timeout(60)
    @SystemTest
    void processIdentity_ofZombieProcess_isEmpty() throws Exception {
        assumeThat(Path.of("/proc/self/stat")).exists();
        Process parent = new ProcessBuilder("sh", "-c", "sleep 60 & echo $!; exec cat").start();
        try (BufferedReader output = parent.inputReader()) {
            long child = Long.parseLong(output.readLine());
            // The shell could reap the child, so the child must live until cat has replaced the
            // shell.
            parent.outputWriter().append("ready\n").flush();
            assertThat(output.readLine()).isEqualTo("ready");
            ProcessHandle.of(child).orElseThrow().destroyForcibly();
            while (!ProcessIdentity.of(child).isEmpty()) {
                Thread.sleep(10);
            }
            assertThat(Path.of("/proc/" + child)).exists();
            assertThat(ProcessIdentity.of(parent.pid())).isNotEmpty();
        } finally {
            parent.destroyForcibly().waitFor();
        }
        assertThat(ProcessIdentity.of(parent.pid())).isEmpty();
    }

    private String lockInOtherProcess() throws Exception {
        return lockInOtherProcess(directory);
    }

    private static String lockInOtherProcess(Path directory) throws Exception {
        Process process = start(directory, "once");
        try (BufferedReader output = process.inputReader()) {
            String answer = output.readLine();
            process.waitFor();
            return String.valueOf(answer);
        }
    }

    private static Process start(Path directory, String mode) throws IOException {
        return new ProcessBuilder(
                        ChildJvm.JAVA,
                        ChildJvm.QUICK_START,
                        "-cp",
                        System.getProperty("java.class.path"),
                        LockHolder.class.getName(),
                        directory.toString(),
                        mode)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /**
     * A child process that locks the directory. Mode {@code hold} keeps the lock until killed, and
     * mode {@code copy} also reads the lock file.
     */
    static final class LockHolder {
        private LockHolder() {}

        public static void main(String[] args) throws Exception {
            try (Device device = FileDevice.open(Path.of(args[0]))) {
                device.lock();
                if (args[1].equals("copy")) Files.readString(Path.of(args[0], "LOCK"));
                System.out.println("locked");
                if (!args[1].equals("once")) Thread.currentThread().join();
            } catch (IOException e) {
                System.out.println(e.getMessage());
            }
        }
    }
}
