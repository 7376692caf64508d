package io.sierra.server.commands.events;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ReadFailures;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.retention.Retention;
import io.sierra.server.retention.RetentionException;
import io.sierra.server.retention.Rule;
import io.sierra.server.retention.RuleReport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * {@code ERETAIN [<stream_id|prefix*> [ALL] DAYS <n> | EVENTS <n> | FOREVER | ASKED | REMOVE]}:
 * sets how long the events of streams stay, or lists the rules. {@code ERETAIN CLOCK <time>
 * [CORRECTED]} confirms the time of this node.
 */
public final class RetainCommand implements ServerCommand {
    private static final String KINDS = "DAYS, EVENTS, FOREVER, ASKED or REMOVE";
    private static final int FIELDS = 5;

    /** Work that may wait, and returns the rest for the event loop. */
    private interface Work {
        Runnable run(Retention retention) throws IOException, RetentionException;
    }

    @Override
    public String insteadInTransaction() {
        return "";
    }

    @Override
    public Request parse(Words words, Client client) {
        Work work;
        try {
            work = words.atEnd() ? retention -> list(retention, client) : change(words, client);
        } catch (IllegalArgumentException e) {
            throw Words.because(String.valueOf(e.getMessage()));
        }
        return new Request.Follow(List.of(), IntStream::empty, () -> begin(work, client));
    }

    private static Work change(Words words, Client client) {
        String pattern = words.takeText("pattern");
        if (pattern.equalsIgnoreCase("CLOCK") && !isAtRule(words)) {
            return confirmTime(words, client);
        }
        Rule.requireValid(pattern);
        requireRight(client.access().limits(), pattern);
        String user = client.access().userName();
        boolean isForAll = words.takeKeyword("ALL");
        if (words.takeKeyword("REMOVE")) {
            words.requireEnd();
            return retention -> {
                retention.remove(pattern, user);
                return client::replyOk;
            };
        }
        Rule rule = takeRule(pattern, words);
        isForAll = isForAll || words.takeKeyword("ALL");
        words.requireEnd();
        if (pattern.equals(Rule.EVERYTHING) && !isForAll) {
            return retention -> {
                throw Words.because(
                        "pattern * is for all streams, and %s: if that is meant, put ALL after it"
                                .formatted(retention.lossBy(rule)));
            };
        }
        return retention -> {
            retention.set(rule, user);
            return client::replyOk;
        };
    }

    /** Refuses a user who could not trim all these streams by hand; null has no limits. */
    private static void requireRight(@Nullable User limits, String pattern) {
        if (!pattern.endsWith("*")) {
            StreamOrder.requireRight(limits, StreamId.of(pattern));
        } else if (limits != null
                && !limits.mayAppendToAllWith(
                        pattern.substring(0, pattern.length() - 1)
                                .getBytes(StandardCharsets.UTF_8))) {
            throw new RefusedException(StreamOrder.NO_RIGHT);
        }
    }

    /** Whether a rule follows: a stream may be called CLOCK. */
    private static boolean isAtRule(Words words) {
        return words.isKeyword("ALL")
                || words.isKeyword("REMOVE")
                || Arrays.stream(Rule.Keep.values()).anyMatch(keep -> words.isKeyword(keep.name()));
    }

    private static Work confirmTime(Words words, Client client) {
        long millis = words.takeTime("CLOCK");
        boolean wasWrong = words.takeKeyword("CORRECTED");
        words.requireEnd();
        return retention -> {
            retention.confirmTime(millis, wasWrong);
            return client::replyOk;
        };
    }

    private static Rule takeRule(String pattern, Words words) {
        for (Rule.Keep keep : Rule.Keep.values()) {
            if (words.takeKeyword(keep.name())) {
                return new Rule(
                        pattern,
                        keep,
                        keep.hasCount() ? words.takeNumber("number after " + keep) : 0);
            }
        }
        throw words.unexpected(KINDS);
    }

    private static void begin(Work work, Client client) {
        Retention retention = client.commands().retention();
        client.async()
                .beginBlocking(() -> {
                    try {
                        return work.run(retention);
                    } catch (IOException e) {
                        return refusal(ErrorReplies.of(ReadFailures.of(e)));
                    } catch (RetentionException e) {
                        return refusal(e.reply());
                    } catch (RefusedException e) {
                        return refusal(e.text());
                    }
                });
    }

    private static Runnable refusal(String text) {
        return () -> {
            throw new RefusedException(text);
        };
    }

    private static Runnable list(Retention retention, Client client)
            throws IOException, RetentionException {
        List<RuleReport> reports = retention.list();
        return () -> {
            RespWriter out = client.reply();
            out.arrayHeader(reports.size());
            reports.forEach(report -> write(report, out));
        };
    }

    private static void write(RuleReport report, RespWriter out) {
        Rule rule = report.rule();
        out.mapHeader(FIELDS);
        out.bulk("pattern");
        out.bulk(rule.pattern().getBytes(StandardCharsets.UTF_8));
        out.bulk("keep");
        out.bulk(rule.keep().text());
        out.bulk("count");
        if (rule.keep().hasCount()) {
            out.integer(rule.count());
        } else {
            out.nullValue();
        }
        out.bulk("gone");
        out.integer(report.gone());
        out.bulk("oldest");
        report.oldestMillis().ifPresentOrElse(out::integer, out::nullValue);
    }
}
