package io.sierra.kafka;

/** Receives the warnings of one task, from any thread. */
interface Warnings {
    void warn(String message);
}
