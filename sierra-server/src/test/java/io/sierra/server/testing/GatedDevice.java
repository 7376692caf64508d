package io.sierra.server.testing;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;

/** Creates storage devices that block certain file operations until a {@link ThreadGate} opens. */
public final class GatedDevice {
    private GatedDevice() {}

    /** Blocks the creation of files whose path contains {@code pathPart}. */
    public static Device open(Path directory, String pathPart, ThreadGate gate) throws IOException {
        return open(directory, "create", path -> path.contains(pathPart), gate);
    }

    /** Blocks the opening for reads of files whose path contains {@code pathPart}. */
    public static Device withHeldReads(Path directory, String pathPart, ThreadGate gate)
            throws IOException {
        return open(directory, "openForReading", path -> path.contains(pathPart), gate);
    }

    /** Blocks reads from cold storage. */
    public static Device withHeldArchive(Path directory, ThreadGate gate) throws IOException {
        return open(
                directory,
                "openForReading",
                path -> Files.isSymbolicLink(directory.resolve(path)),
                gate);
    }

    private static Device open(
            Path directory, String methodName, Predicate<String> isHeld, ThreadGate gate)
            throws IOException {
        Device device = FileDevice.open(directory);
        return (Device)
                Proxy.newProxyInstance(
                        Device.class.getClassLoader(),
                        new Class<?>[] {Device.class},
                        (_, method, arguments) -> {
                            if (method.getName().equals(methodName)
                                    && isHeld.test(arguments[0].toString())) {
                                gate.pass();
                            }
                            return call(device, method, arguments);
                        });
    }

    private static Object call(Device device, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(device, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
