package io.sierra.client;

import java.util.List;

/** Settings of {@link Workers}. Only a copy that nobody else has yet is changed. */
final class WorkerSettings {
    final String group;
    String stream = "";
    boolean isFromLatest;
    int parallel = 1;
    int maxDeliveries = 5;
    long firstPauseMillis = 1_000;
    long claimMillis = 30_000;

    WorkerSettings(String group) {
        if (group.isEmpty()) {
            throw new IllegalArgumentException("the consumer group name must not be empty");
        }
        this.group = group;
    }

    WorkerSettings copy() {
        WorkerSettings copy = new WorkerSettings(group);
        copy.stream = stream;
        copy.isFromLatest = isFromLatest;
        copy.parallel = parallel;
        copy.maxDeliveries = maxDeliveries;
        copy.firstPauseMillis = firstPauseMillis;
        copy.claimMillis = claimMillis;
        return copy;
    }

    /** Pause after so many deliveries have failed. */
    long pauseMillisAfter(long deliveries) {
        return (long)
                Math.min((double) claimMillis, firstPauseMillis * Math.pow(2, deliveries - 1.0));
    }

    /** The command that creates the group. */
    List<Object> creation() {
        return List.of("XGROUP", "CREATE", stream, group, isFromLatest ? "$" : "0", "MKSTREAM");
    }

    @Override
    public String toString() {
        return "consumer group " + group + " of stream " + stream;
    }
}
