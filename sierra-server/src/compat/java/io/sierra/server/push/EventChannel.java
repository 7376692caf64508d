package io.sierra.server.push;

/**
 * @deprecated Use {@link io.sierra.server.commands.push.EventChannel}.
 */
@Deprecated
public interface EventChannel extends io.sierra.server.commands.push.EventChannel {
    static EventChannel fixed(byte[] channel) {
        return io.sierra.server.commands.push.EventChannel.fixed(channel)::write;
    }

    static EventChannel ofEverything() {
        return io.sierra.server.commands.push.EventChannel.ofEverything()::write;
    }

    static EventChannel ofStreams() {
        return io.sierra.server.commands.push.EventChannel.ofStreams()::write;
    }

    static EventChannel ofPartitions() {
        return io.sierra.server.commands.push.EventChannel.ofPartitions()::write;
    }
}
