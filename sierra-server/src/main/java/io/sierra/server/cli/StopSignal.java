package io.sierra.server.cli;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Waits for SIGINT, SIGTERM or SIGHUP.
 *
 * <p>A shutdown hook cannot distinguish SIGTERM from an exit after a failure, so it could not
 * choose the exit code. The JDK's only signal API is unsupported and causes a compiler warning, so
 * it is called by reflection. If the API is missing, SIGTERM ends the process as in any Java
 * program, and the store recovers at the next startup.
 */
class StopSignal {
    private static final int EXIT_HANGUP = 129;

    private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
    private String last = "";

    void install() {
        handle("INT");
        handle("TERM");
        handle("HUP");
    }

    /** Blocks until a signal arrives; returns its name, for example {@code SIGTERM}. */
    String await() throws InterruptedException {
        last = received.take();
        return last;
    }

    /** Returns a failure after SIGHUP, which is rarely meant to stop a service permanently. */
    int exitCode() {
        return last.equals("SIGHUP") ? EXIT_HANGUP : 0;
    }

    /** Simulates the arrival of the named signal. */
    final void receive(String name) {
        received.add(name);
    }

    private void handle(String name) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            @SuppressWarnings("ReferenceEquality") // implements equals
            InvocationHandler onSignal =
                    (proxy, method, arguments) ->
                            switch (method.getName()) {
                                case "handle" -> {
                                    received.add("SIG" + name);
                                    yield null;
                                }
                                case "equals" -> proxy == arguments[0];
                                case "hashCode" -> System.identityHashCode(proxy);
                                default -> "stop on SIG" + name;
                            };
            Object proxy =
                    Proxy.newProxyInstance(
                            StopSignal.class.getClassLoader(), new Class<?>[] {handler}, onSignal);
            signal.getMethod("handle", signal, handler)
                    .invoke(null, signal.getConstructor(String.class).newInstance(name), proxy);
        } catch (ReflectiveOperationException _) {
            // Without the signal API only the exit code differs; see the class comment.
        }
    }
}
