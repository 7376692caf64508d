package io.sierra.server.cli;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;

/** Sends to Unix datagram sockets on Linux, which the JDK does not support. */
final class UnixDatagramSender {
    private static final short AF_UNIX = 1;
    private static final int SOCK_DGRAM = 2;

    private static final FunctionDescriptor SOCKET =
            FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT);
    private static final FunctionDescriptor SENDTO =
            FunctionDescriptor.of(
                    JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT);
    private static final FunctionDescriptor CLOSE = FunctionDescriptor.of(JAVA_INT, JAVA_INT);

    private UnixDatagramSender() {}

    /** Sends one message. A name that starts with {@code @} is in the abstract namespace. */
    static void send(String name, String message) throws IOException {
        byte[] path = name.replaceFirst("^@", "\0").getBytes(UTF_8);
        int length = Short.BYTES + path.length;
        int socket = (int) call("socket", SOCKET, AF_UNIX, SOCK_DGRAM, 0);
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment address = arena.allocate(length, Short.BYTES); // struct sockaddr_un
            address.set(JAVA_SHORT, 0, AF_UNIX);
            address.asSlice(Short.BYTES).copyFrom(MemorySegment.ofArray(path));
            MemorySegment bytes = arena.allocateFrom(JAVA_BYTE, message.getBytes(UTF_8));
            var _ = call("sendto", SENDTO, socket, bytes, bytes.byteSize(), 0, address, length);
        } finally {
            var _ = call("close", CLOSE, socket);
        }
    }

    @SuppressWarnings("restricted")
    private static long call(String function, FunctionDescriptor type, Object... arguments)
            throws IOException {
        long result;
        try {
            Linker linker = Linker.nativeLinker();
            var handle = linker.downcallHandle(linker.defaultLookup().findOrThrow(function), type);
            result = ((Number) handle.invokeWithArguments(arguments)).longValue();
        } catch (Throwable e) {
            throw new IOException("cannot call " + function + ": " + e, e);
        }
        if (result < 0) {
            throw new IOException("the system call " + function + " failed");
        }
        return result;
    }
}
