package io.sierra.kafka;

/** Receives the warning messages of one connector task, from any thread. */
interface WarningSink {
    void warn(String message);
}
