package io.sierra.client;

/**
 * An event with an undecoded payload, for applications that read or copy events of any type.
 *
 * @param name the event name; {@code $erased} for an erased event, whose payload is empty
 */
public record RawEvent(String name, byte[] payload) {}
