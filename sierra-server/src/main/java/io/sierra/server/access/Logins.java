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
 * Checks passwords. Their hashes are slow on purpose, so one thread computes them in turn. Results
 * are remembered in a form that means nothing outside of this process. Clients that connect again
 * and again are let in at once, and a client that repeats an old password does not use up the
 * guesses of others at its address.
 */
public final class Logins implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Logins.class);

    private static final String WRONG = "wrong username or password, or the user is disabled";

    /** Longest part of a wrong name that the log shows. */
    private static final int MAX_LOGGED_NAME = 64;

    /** Pause between log entries of refusals without a check, which could fill the disk. */
    private static final long LOG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Most right passwords, and most wrong guesses, to remember; then all are forgotten. */
    private static final int MAX_REMEMBERED = 10_000;

    private final Accounts accounts;
    private final LoginPace pace = new LoginPace(System::nanoTime);

    /** Mark of the right password, by the text of its slow hash. */
    private final Map<String, String> right = new ConcurrentHashMap<>();

    /** Passwords of the user that a guess did not match, by guess. */
    private final Map<String, List<PasswordHash>> wrong = new ConcurrentHashMap<>();

    /** Results of the checks under way, by guess. */
    private final Map<String, CompletableFuture<Boolean>> underWay = new ConcurrentHashMap<>();

    private final ScheduledThreadPoolExecutor thread;

    /** Earliest time to log the next refusal without a check. */
    private final AtomicLong nextLogNanos = new AtomicLong(System.nanoTime());

    public sealed interface Outcome {
        /** The client is logged in as this account. */
        record LoggedIn(Account account) implements Outcome {}

        /** Wrong name or password, or the user is off. */
        record Refused() implements Outcome {}

        /** The guess was not checked: too many wrong ones came from this address. */
        record TooMany() implements Outcome {}
    }

    Logins(Accounts accounts) {
        this.accounts = accounts;
        thread =
                new ScheduledThreadPoolExecutor(
                        1, Thread.ofPlatform().daemon().name("sierra-login").factory());
    }

    /**
     * Checks a login and gives {@code receiver} the result: at once if that takes little work,
     * otherwise later on another thread.
     */
    public void check(
            InetAddress address, String name, byte[] password, Consumer<Outcome> receiver) {
        Account account = accounts.find(name);
        if (account != null && account.user().isOpen()) {
            receiver.accept(new Outcome.LoggedIn(account));
            return;
        }
        String guesser = LoginPace.guesser(address, account == null ? "" : name);
        String mark = KeyedHash.of(password);
        List<PasswordHash> passwords = passwordsOf(account);
        if (!pace.isBusy(guesser) && account != null && isKnown(passwords, mark)) {
            receiver.accept(new Outcome.LoggedIn(account));
            return;
        }
        // A hundred connections of one program are one guess. The guess contains the name as well:
        // otherwise a quick answer would reveal which names do not exist.
        String guess = String.join(" ", guesser, KeyedHash.of(name.getBytes(UTF_8)), mark);
        if (passwords.equals(wrong.get(guess))) {
            logNowAndThen(address, name, "same wrong password as in an earlier attempt");
            receiver.accept(new Outcome.Refused());
            return;
        }
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        CompletableFuture<Boolean> earlier = underWay.putIfAbsent(guess, answer);
        if (earlier == null && !begin(guess, guesser, account, password, mark, answer)) {
            logNowAndThen(
                    address, name, "too many login attempts, so the password was not checked");
            receiver.accept(new Outcome.TooMany());
            return;
        }
        var _ =
                (earlier == null ? answer : earlier)
                        .thenAccept(isRight -> {
                            if (isRight && account != null) {
                                receiver.accept(new Outcome.LoggedIn(account));
                            } else {
                                logRefusal(address, name, WRONG);
                                receiver.accept(new Outcome.Refused());
                            }
                        });
    }

    /** Starts the check of a guess; false if it is refused. */
    private boolean begin(
            String guess,
            String guesser,
            @Nullable Account account,
            byte[] password,
            String mark,
            CompletableFuture<Boolean> answer) {
        long waitNanos = pace.begin(guesser);
        if (waitNanos == LoginPace.REFUSED) {
            underWay.remove(guess);
            answer.complete(false);
            return false;
        }
        Runnable work =
                () -> {
                    boolean isRight = tryPassword(account, password, mark, guess);
                    underWay.remove(guess);
                    if (isRight) {
                        pace.forgive(guesser);
                    }
                    answer.complete(isRight);
                };
        var _ = thread.schedule(work, waitNanos, TimeUnit.NANOSECONDS);
        return true;
    }

    private void logNowAndThen(InetAddress address, String name, String why) {
        long now = System.nanoTime();
        long next = nextLogNanos.get();
        if (now - next >= 0 && nextLogNanos.compareAndSet(next, now + LOG_PAUSE_NANOS)) {
            logRefusal(address, name, why);
        }
    }

    /** Passwords that let the user in now: none if the user is off or does not exist. */
    private static List<PasswordHash> passwordsOf(@Nullable Account account) {
        User user = account == null ? null : account.user();
        return user != null && user.isOn() ? user.passwords() : List.of();
    }

    private boolean isKnown(List<PasswordHash> passwords, String mark) {
        byte[] bytes = mark.getBytes(StandardCharsets.US_ASCII);
        for (PasswordHash hash : passwords) {
            String known = right.get(hash.text());
            if (known != null
                    && MessageDigest.isEqual(known.getBytes(StandardCharsets.US_ASCII), bytes)) {
                return true;
            }
        }
        return false;
    }

    /** Catches all failures: a defect must not leave a client without an answer. */
    private boolean tryPassword(
            @Nullable Account account, byte[] password, String mark, String guess) {
        try {
            List<PasswordHash> passwords = passwordsOf(account);
            if (isRight(passwords, password, mark)) {
                return true;
            }
            remember(wrong, guess, passwords);
        } catch (RuntimeException e) {
            LOG.error("password verification failed with an internal error", e);
        }
        return false;
    }

    private boolean isRight(List<PasswordHash> passwords, byte[] password, String mark) {
        if (isKnown(passwords, mark)) {
            return true;
        }
        for (PasswordHash hash : passwords) {
            if (hash.isOf(password)) {
                remember(right, hash.text(), mark);
                return true;
            }
        }
        boolean tookLong = passwords.stream().anyMatch(PasswordHash.Slow.class::isInstance);
        if (!tookLong) { // response times must not reveal which users exist
            var _ = PasswordHash.of(password);
        }
        return false;
    }

    private static <T> void remember(Map<String, T> results, String key, T value) {
        if (results.size() >= MAX_REMEMBERED) {
            results.clear();
        }
        results.put(key, value);
    }

    private static void logRefusal(InetAddress address, String name, String why) {
        LOG.warn("login of '{}' from {} rejected: {}", shown(name), address.getHostAddress(), why);
    }

    /** Returns the name as one line, whatever the client has sent. */
    private static String shown(String name) {
        String plain = name.replaceAll("[^\\x20-\\x7e]", "?");
        return plain.length() > MAX_LOGGED_NAME
                ? plain.substring(0, MAX_LOGGED_NAME) + "..."
                : plain;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
