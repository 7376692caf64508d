package io.sierra.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the user name and password of each login. Password hashes are deliberately slow, so a
 * single thread computes them, and results are cached under a {@link KeyedHash} that is useless
 * outside this process. A client that reconnects often therefore logs in immediately, and one that
 * repeats an old password does not use up the attempts of other clients at its address.
 */
public final class PasswordVerifier implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PasswordVerifier.class);

    private static final String WRONG_CREDENTIALS =
            "wrong username or password, or the user is disabled";

    /** Maximum length of a rejected user name in the log. */
    private static final int MAX_LOGGED_NAME = 64;

    /** Minimum interval between log lines about rate-limited logins, which could fill the disk. */
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** An attempt holds its password while it waits, even after its connection has closed. */
    static final int MAX_PASSWORD_BYTES = 64 << 10;

    /** Size at which each of the two result caches is cleared. */
    private static final int MAX_CACHE_SIZE = 10_000;

    private final AccountRegistry accounts;
    private final LoginRateLimiter rateLimiter = new LoginRateLimiter(System::nanoTime);

    /** Maps the text of a stored hash to the fingerprint of the password that matched it. */
    private final Map<String, String> acceptedCache = new ConcurrentHashMap<>();

    /** Maps a failed attempt to the stored hashes that it did not match. */
    private final Map<String, List<PasswordHash>> rejectedCache = new ConcurrentHashMap<>();

    /** The password checks in flight, keyed by login attempt. */
    private final Map<String, CompletableFuture<Boolean>> inFlight = new ConcurrentHashMap<>();

    private final ScheduledThreadPoolExecutor hashExecutor;

    /** Earliest time at which the next rate-limited login may be logged. */
    private final AtomicLong nextLogNanos = new AtomicLong(System.nanoTime());

    public sealed interface Outcome {
        record LoggedIn(Account account) implements Outcome {}

        /** The name or password is wrong, or the user is disabled. */
        record Rejected() implements Outcome {}

        /** The password was not verified, because the address has too many failed attempts. */
        record TooMany() implements Outcome {}
    }

    PasswordVerifier(AccountRegistry accounts) {
        this.accounts = accounts;
        hashExecutor =
                new ScheduledThreadPoolExecutor(
                        1, Thread.ofPlatform().daemon().name("sierra-login").factory());
    }

    /**
     * Verifies a login and passes the outcome to {@code receiver}: immediately if no hashing is
     * needed, otherwise later on another thread.
     */
    public void check(
            InetAddress address, String name, byte[] password, Consumer<Outcome> receiver) {
        Account account = accounts.find(name);
        if (account != null && account.user().allowsPasswordlessLogin()) {
            receiver.accept(new Outcome.LoggedIn(account));
            return;
        }
        if (password.length > MAX_PASSWORD_BYTES
                || (account == null && name.length() > MAX_PASSWORD_BYTES)) {
            logRateLimited(address, name, "the user name or password is too long");
            receiver.accept(new Outcome.Rejected());
            return;
        }
        String clientKey = LoginRateLimiter.clientKey(address, account == null ? "" : name);
        String fingerprint = KeyedHash.of(password);
        List<PasswordHash> passwords = passwordsOf(account);
        if (!rateLimiter.isThrottled(clientKey)
                && account != null
                && isCachedAsCorrect(passwords, fingerprint)) {
            receiver.accept(new Outcome.LoggedIn(account));
            return;
        }
        // Identical logins from many connections count as one attempt. The key includes the user
        // name, because otherwise a quick reply would reveal which names do not exist.
        String attempt =
                String.join(" ", clientKey, KeyedHash.of(name.getBytes(UTF_8)), fingerprint);
        if (passwords.equals(rejectedCache.get(attempt))) {
            logRateLimited(address, name, "same wrong password as in an earlier attempt");
            receiver.accept(new Outcome.Rejected());
            return;
        }
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        CompletableFuture<Boolean> earlier = inFlight.putIfAbsent(attempt, answer);
        if (earlier == null && !begin(attempt, clientKey, account, password, fingerprint, answer)) {
            logRateLimited(
                    address, name, "too many login attempts, so the password was not checked");
            receiver.accept(new Outcome.TooMany());
            return;
        }
        var _ =
                (earlier == null ? answer : earlier)
                        .thenAccept(isCorrect -> {
                            if (isCorrect && account != null) {
                                receiver.accept(new Outcome.LoggedIn(account));
                            } else {
                                logRejection(address, name, WRONG_CREDENTIALS);
                                receiver.accept(new Outcome.Rejected());
                            }
                        });
    }

    /** Schedules the verification of an attempt; returns false if the rate limit rejects it. */
    private boolean begin(
            String attempt,
            String clientKey,
            @Nullable Account account,
            byte[] password,
            String fingerprint,
            CompletableFuture<Boolean> answer) {
        long waitNanos = rateLimiter.begin(clientKey);
        if (waitNanos == LoginRateLimiter.REJECTED) {
            inFlight.remove(attempt);
            answer.complete(false);
            return false;
        }
        Runnable work =
                () -> {
                    boolean isCorrect = tryPassword(account, password, fingerprint, attempt);
                    inFlight.remove(attempt);
                    if (isCorrect) {
                        rateLimiter.refund(clientKey);
                    }
                    answer.complete(isCorrect);
                };
        var _ = hashExecutor.schedule(work, waitNanos, TimeUnit.NANOSECONDS);
        return true;
    }

    private void logRateLimited(InetAddress address, String name, String reason) {
        long now = System.nanoTime();
        long next = nextLogNanos.get();
        if (now - next >= 0 && nextLogNanos.compareAndSet(next, now + LOG_INTERVAL_NANOS)) {
            logRejection(address, name, reason);
        }
    }

    /** Returns the user's password hashes, or none if the user is disabled or does not exist. */
    private static List<PasswordHash> passwordsOf(@Nullable Account account) {
        User user = account == null ? null : account.user();
        return user != null && user.isOn() ? user.passwords() : List.of();
    }

    private boolean isCachedAsCorrect(List<PasswordHash> passwords, String fingerprint) {
        byte[] bytes = fingerprint.getBytes(StandardCharsets.US_ASCII);
        for (PasswordHash hash : passwords) {
            String known = acceptedCache.get(hash.text());
            if (known != null
                    && MessageDigest.isEqual(known.getBytes(StandardCharsets.US_ASCII), bytes)) {
                return true;
            }
        }
        return false;
    }

    /** Verifies a password. Catches runtime exceptions, so that the client always gets a reply. */
    private boolean tryPassword(
            @Nullable Account account, byte[] password, String fingerprint, String attempt) {
        try {
            List<PasswordHash> passwords = passwordsOf(account);
            if (isCorrect(passwords, password, fingerprint)) {
                return true;
            }
            cache(rejectedCache, attempt, passwords);
        } catch (RuntimeException e) {
            LOG.error("password verification failed with an internal error", e);
        }
        return false;
    }

    private boolean isCorrect(List<PasswordHash> passwords, byte[] password, String fingerprint) {
        if (isCachedAsCorrect(passwords, fingerprint)) {
            return true;
        }
        for (PasswordHash hash : passwords) {
            if (hash.matches(password)) {
                cache(acceptedCache, hash.text(), fingerprint);
                return true;
            }
        }
        boolean tookLong = passwords.stream().anyMatch(PasswordHash.Pbkdf2.class::isInstance);
        if (!tookLong) { // response times must not reveal which users exist
            var _ = PasswordHash.of(password);
        }
        return false;
    }

    private static <T> void cache(Map<String, T> results, String key, T value) {
        if (results.size() >= MAX_CACHE_SIZE) {
            results.clear();
        }
        results.put(key, value);
    }

    private static void logRejection(InetAddress address, String name, String reason) {
        LOG.warn(
                "login of '{}' from {} rejected: {}",
                sanitize(name),
                address.getHostAddress(),
                reason);
    }

    /** Makes a client-supplied name safe to log: printable ASCII of bounded length. */
    private static String sanitize(String name) {
        String plain = name.replaceAll("[^\\x20-\\x7e]", "?");
        return plain.length() > MAX_LOGGED_NAME
                ? plain.substring(0, MAX_LOGGED_NAME) + "..."
                : plain;
    }

    @Override
    public void close() {
        hashExecutor.shutdownNow();
    }
}
