package io.sierra.server.testing;

import io.sierra.storage.io.Device;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicBoolean;

/** Creates storage devices that report a full disk on demand. */
public final class FillableDevice {
    private FillableDevice() {}

    public static Device fillable(Device disk, AtomicBoolean isFull) {
        return (Device)
                Proxy.newProxyInstance(
                        Device.class.getClassLoader(),
                        new Class<?>[] {Device.class},
                        (_, method, arguments) -> {
                            try {
                                return isFull.get() && method.getName().equals("usableBytes")
                                        ? (Object) (1L << 20)
                                        : method.invoke(disk, arguments);
                            } catch (InvocationTargetException e) {
                                throw e.getCause();
                            }
                        });
    }
}
