package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;

/** What one client must do on a running server. The checks are independent of each other. */
final class LanguageClientChecks {
    static final int MEMBER_TIMEOUT_SECONDS = 5;

    /** Far below the time for which the Redis libraries retry on a silent connection. */
    private static final int OVERRUN_SECONDS = 8;

    private final LanguageDriver driver;
    private final InetSocketAddress server;

    LanguageClientChecks(LanguageDriver driver, InetSocketAddress server) {
        this.driver = driver;
        this.server = server;
    }

    void contents() throws InterruptedException {
        start("samples 客户-@").returns();
        String json = HexFormat.of().formatHex("{\"客户\":9223372036854775807}".getBytes(UTF_8));
        start("read 客户-@")
                .returns(
                        "客户-@ 0 Raw 00ff0d0a 80 0", "客户-@ 1 größe " + json + "  " + Long.MAX_VALUE);
    }

    void versions() throws InterruptedException {
        start("append größe-@ 3 1").ends("wrong version größe-@ -1");
        start("append größe-@ -1 2").returns("1");
        start("append größe-@ -1 2").ends("wrong version größe-@ 1");
        start("append größe-@ 0 1").ends("wrong version größe-@ 1");
        start("decide append,refuse 1 größe-@").ends("refused");
        start("append größe-@ 1 2").returns("3");
        start("decide nothing 1 größe-@ missing").returns("4");
    }

    void longTrimmedAndDeletedStreams() throws IOException, InterruptedException {
        start("append long-@ -1 1").returns("0");
        DriverJob before = start("follow  long-@");
        before.awaitLines("token ", 1);
        before.cancel();
        start("append long-@ any 600").returns("600");
        start("append long-@ any 600").returns("1200");
        start("decide append 1 long-@").returns("1201");
        call("ETRIM long-@ KEEP 2");
        DriverJob after = start("follow " + before.lines("token ").getLast() + " long-@");
        after.awaitLines("token ", 1);
        after.cancel();
        after.requireLines(
                "event long-@ ",
                IntStream.rangeClosed(1, 1201).mapToObj(Integer::toString).toList());
        DriverJob fresh = start("follow  long-@");
        fresh.awaitLines("token ", 1);
        fresh.cancel();
        fresh.requireLines("event long-@ ", List.of("1200", "1201"));
        start("decide append 1 long-@").ends("trimmed");
        start("decide remaining,append 1 long-@").returns("2");
        call("ETRIM long-@ KEEP 0");
        start("decide append 1 long-@").ends("trimmed");
        start("decide remaining,append 1 long-@").returns("0");
        call("ETRIM long-@ ALL");
        start("read long-@").returns();
        start("decide append 2 long-@").returns("0", "1");
        call("ETRIM long-@ ALL");
        start("append long-@ -1 2").returns("1207");
    }

    void lostReplies() throws IOException, InterruptedException {
        loseReply("append lost-@ any 1", "EAPPEND", 0, "0");
        loseReply("decide append 1 lost-@", "EMAPPEND", 2, "2");
        loseReply("decide deadline 1 lost-@", "ELATER", 4, "4");
        loseReply("decide deadline,append 1 lost-@", "ELATER", 7, "6");
        loseReply("append lost-@ 8 2", "EAPPEND", 10, "10");
        start("decide nothing 1 lost-@").returns("12");
    }

    /** Changes the stream before the retry, so that a second decision would have another result. */
    private void loseReply(String operation, String command, int version, String result)
            throws IOException, InterruptedException {
        try (CommandProxy proxy = new CommandProxy(List.of(server))) {
            proxy.loseRepliesFrom(command);
            DriverJob job = driver.start(proxy.address(), operation);
            DriverJob feed = start("follow  lost-@");
            feed.awaitLines("event ", version + 1);
            call("EAPPEND lost-@ Other EXPECTED_VERSION " + version);
            proxy.recover();
            job.returns(result);
            feed.cancel();
        }
    }

    void silentServer() throws IOException, InterruptedException {
        try (CommandProxy proxy = new CommandProxy(List.of(server))) {
            proxy.loseRepliesFrom("EMAPPEND");
            // On a slow machine, a short timeout can pass before the write.
            for (int seconds = 1; ; seconds *= 2) {
                DriverJob job =
                        driver.start(
                                proxy.address(),
                                "decide append 1 silent-@",
                                Duration.ofSeconds(seconds));
                if (job.outcomeWithin(seconds + OVERRUN_SECONDS).equals("unknown")) {
                    break;
                }
                job.ends("not stored");
                require(proxy.count("EMAPPEND") == 0, "%s has sent its write", job);
            }
            proxy.loseRepliesFrom("EFEED");
            DriverJob feed = driver.start(proxy.address(), "follow  silent-@");
            proxy.await("EFEED", 1);
            feed.cancelWithin(OVERRUN_SECONDS);
        }
        try (ServerSocket mute = new ServerSocket(0, 50, server.getAddress())) {
            String address = NodeLocation.text((InetSocketAddress) mute.getLocalSocketAddress());
            driver.start(address, "append silent-@ any 1", Duration.ofSeconds(1))
                    .endsWithin(1 + OVERRUN_SECONDS, "not stored");
        }
    }

    void permissions() throws IOException, InterruptedException {
        call("ACL SETUSER @ on nopass ~allowed-* %R~denied-* allcommands");
        try (CommandProxy proxy = new CommandProxy(List.of(server))) {
            String user = driver.own("@:any") + "@" + proxy.address();
            driver.start(user, "decide append 1 unreadable-@").ends("NOPERM");
            driver.start(user, "decide append 1 denied-@").ends("NOPERM");
            require(
                    proxy.count("EMAPPEND") + proxy.count("EAPPEND") == 1,
                    "%s",
                    driver.own("@ has retried after NOPERM"));
            driver.start(user, "work denied-@ a").ends("NOPERM");
            call("ACL SETUSER @ -emappend");
            driver.start(user, "decide append 2 allowed-multi-@").returns("0", "1");
            call("ACL SETUSER @ -multi");
            driver.start(user, "decide append 1 allowed-@").ends("NOPERM");
            start("read allowed-@").returns();
            // The same for all clients, because the server slows down new guesses.
            String stranger = "stranger:wrong@" + proxy.address();
            driver.start(stranger, "follow  allowed-@").ends("WRONGPASS");
            driver.start(stranger, "append allowed-@ any 1").ends("WRONGPASS");
        }
    }

    void fullDisk() throws IOException, InterruptedException {
        call("EAPPEND full-@ Good");
        try (CommandProxy proxy = new CommandProxy(List.of(server))) {
            proxy.failNextPoll(ErrorReplies.of(new Failure.DiskFull(0)));
            DriverJob worker = driver.start(proxy.address(), "work full-@ a");
            worker.awaitLines("event ", 1);
            worker.cancel();
            worker.returns("first Good", "event full-@ 0");
        }
    }

    void poisonEvents() throws IOException, InterruptedException {
        List<String> kinds = List.of("Fail", "Delay", "Park", "Good");
        for (String kind : kinds) {
            for (String name : List.of("Good", kind, "Filtered", "Good")) {
                call("EAPPEND poison-@-{one}" + kind + " " + name);
            }
        }
        long begin = System.nanoTime();
        DriverJob worker = start("work poison-@ a " + String.join(" ", kinds));
        worker.awaitLines("event poison-@-{one}Delay ", 2);
        require(
                System.nanoTime() - begin >= Duration.ofSeconds(3).toNanos(),
                "%s is early",
                worker);
        worker.awaitLines("event ", 10);
        worker.requireLines("event poison-@-{one}Park ", List.of("0"));
        call("EGROUP poison-@ RETRY");
        worker.awaitLines("event ", 12);
        worker.cancel();
        for (String kind : kinds) {
            worker.requireLines("event poison-@-{one}" + kind + " ", List.of("0", "1", "3"));
        }
    }

    void longWork() throws IOException, InterruptedException {
        call("EAPPEND slow-@ Slow " + (MEMBER_TIMEOUT_SECONDS + 3));
        DriverJob first = start("work slow-@ a");
        first.awaitLines("first Slow", 1);
        DriverJob second = start("work slow-@ b");
        first.awaitLines("event ", 1);
        first.cancel();
        second.cancel();
        second.returns();
    }

    void cancellation() throws IOException, InterruptedException {
        call("EAPPEND cancel-@ Hold");
        call("EAPPEND cancel-@ Good");
        try (CommandProxy proxy = new CommandProxy(List.of(server))) {
            DriverJob first = driver.start(proxy.address(), "work cancel-@ a");
            first.awaitLines("first Hold", 1);
            first.cancel();
            first.returns("first Hold", "event cancel-@ 0");
            DriverJob second = driver.start(proxy.address(), "work cancel-@ b");
            second.awaitLines("event ", 1);
            second.cancel();
            second.returns("first Good", "event cancel-@ 1");
            proxy.await("LEAVE", 2);
        }
        // The server removes a member only after its reply to LEAVE.
        InvariantViolation.requireWithin(
                DriverJob.WAIT_SECONDS,
                () -> succeeds("EGROUP cancel-@ DELETE"),
                () -> "the group still has members");
    }

    private boolean succeeds(String command) {
        try {
            call(command);
            return true;
        } catch (IOException | InvariantViolation _) {
            return false;
        }
    }

    private DriverJob start(String operation) {
        return driver.start(NodeLocation.text(server), operation);
    }

    private void call(String command) throws IOException {
        try (ScenarioConnection connection = new ScenarioConnection(server)) {
            RespValue reply = connection.call((Object[]) driver.own(command).split(" ", -1));
            require(!(reply instanceof RespValue.Failed), "%s: %s", driver.own(command), reply);
        }
    }
}
