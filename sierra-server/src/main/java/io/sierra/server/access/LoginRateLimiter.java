package io.sierra.server.access;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Slows down password guessing. Each pair of address and user gets a small burst of wrong attempts,
 * then one per second. An attempt is charged when it starts and refunded if it succeeds, so
 * parallel attempts and early disconnects gain nothing. Thread-safe.
 */
final class LoginRateLimiter {
    /** Returned by {@link #begin} if too many attempts are already waiting. */
    static final long REJECTED = -1;

    private static final int BURST = 10;
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MAX_WAIT_NANOS = 10 * INTERVAL_NANOS;
    private static final int MAX_CLIENTS = 10_000;

    /** IPv6 clients are limited by /64 prefix, because one owner has all addresses in a prefix. */
    private static final int PREFIX_BYTES = 8;

    private final LongSupplier nanoTime;

    /** By client key, the time when its past login attempts, at one second each, stop counting. */
    private final Map<String, Long> busyUntil =
            new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true) {
                @Override
                protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
                    return size() > MAX_CLIENTS;
                }
            };

    LoginRateLimiter(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Returns the rate-limit key of an address and user. Unknown users share one name. */
    static String clientKey(InetAddress address, String user) {
        byte[] bytes = address.getAddress();
        int length = address instanceof Inet6Address ? PREFIX_BYTES : bytes.length;
        return HexFormat.of().formatHex(Arrays.copyOf(bytes, length)) + ' ' + user;
    }

    /** Returns true if the client's next attempt would have to wait. */
    synchronized boolean isThrottled(String clientKey) {
        return waitFor(busyUntil.get(clientKey)) > 0;
    }

    /** Counts a login attempt. Returns the nanoseconds to delay it, or {@link #REJECTED}. */
    synchronized long begin(String clientKey) {
        Long until = busyUntil.get(clientKey);
        long wait = waitFor(until);
        if (wait > MAX_WAIT_NANOS) {
            return REJECTED;
        }
        long now = nanoTime.getAsLong();
        long from = until == null || until - now < 0 ? now : until;
        busyUntil.put(clientKey, from + INTERVAL_NANOS);
        return Math.max(0, wait);
    }

    synchronized void refund(String clientKey) {
        busyUntil.computeIfPresent(clientKey, (_, until) -> until - INTERVAL_NANOS);
    }

    private long waitFor(@Nullable Long until) {
        return until == null ? 0 : until - nanoTime.getAsLong() - (BURST - 1) * INTERVAL_NANOS;
    }
}
