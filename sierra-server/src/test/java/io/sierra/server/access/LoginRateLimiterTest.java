package io.sierra.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class LoginRateLimiterTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final AtomicLong now = new AtomicLong(Long.MAX_VALUE - 5); // about to overflow
    private final LoginRateLimiter limiter = new LoginRateLimiter(now::get);

    @Test
    void begin_allowsBurstThenOneAttemptPerSecond() {
        for (int i = 0; i < 10; i++) {
            assertThat(limiter.begin("mallory")).isZero();
        }
        assertThat(limiter.isThrottled("mallory")).isTrue();
        assertThat(limiter.begin("mallory")).isEqualTo(SECOND);
        assertThat(limiter.begin("mallory")).isEqualTo(2 * SECOND);
        assertThat(limiter.begin("alice")).isZero();

        now.addAndGet(3 * SECOND);
        assertThat(limiter.begin("mallory")).isZero();
        assertThat(limiter.begin("mallory")).isEqualTo(SECOND);
    }

    @Test
    void tooManyWaitingLogins_areRejectedWithoutExtendingTheDelay() {
        for (int i = 0; i < 20; i++) {
            assertThat(limiter.begin("mallory")).isNotNegative();
        }
        for (int i = 0; i < 5; i++) {
            assertThat(limiter.begin("mallory")).isEqualTo(LoginRateLimiter.REJECTED);
        }
        now.addAndGet(SECOND);
        assertThat(limiter.begin("mallory")).isNotNegative();
    }

    @Test
    void refund_successfulLogins_areNeverThrottled() {
        for (int i = 0; i < 100; i++) {
            assertThat(limiter.begin("alice")).isZero();
            limiter.refund("alice");
        }
    }

    /** One IPv6 client controls all addresses of its prefix. */
    @Test
    void clientKey_groupsIpv6AddressesByPrefix() throws Exception {
        assertThat(clientKey("2001:db8::1")).isEqualTo(clientKey("2001:db8::2"));
        assertThat(clientKey("2001:db8::1")).isNotEqualTo(clientKey("2001:db8:0:1::1"));
        assertThat(clientKey("10.0.0.1")).isNotEqualTo(clientKey("10.0.0.2"));
    }

    private static String clientKey(String address) throws Exception {
        return LoginRateLimiter.clientKey(InetAddress.getByName(address), "alice");
    }
}
