package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;
import io.sierra.server.info.ClockJumpWarning;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ReadExceptionMapper;
import io.sierra.server.retention.PolicyPreview;
import io.sierra.server.retention.PolicyVisibility;
import io.sierra.server.retention.RetentionException;
import io.sierra.server.retention.RetentionManager;
import io.sierra.server.retention.RetentionPolicy;
import io.sierra.server.retention.RetentionPolicyReport;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * {@code ERETAIN [<stream_id|prefix*> [ALL] DAYS <n> | IDLE <n> | EVENTS <n> | FOREVER | ASKED |
 * REMOVE [DRYRUN]]}: sets, removes, previews or lists retention policies. {@code ERETAIN CLOCK
 * <time> [CORRECTED]} confirms the time of this node.
 */
final class RetainCommand implements ServerCommand.NonTransactional {
    private static final String KINDS = "DAYS, IDLE, EVENTS, FOREVER, ASKED or REMOVE";

    /** Runs off the event loop and returns the continuation that writes the reply. */
    private interface BlockingOperation {
        Runnable run(RetentionManager retention) throws IOException, RetentionException;
    }

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        BlockingOperation work;
        try {
            work = words.atEnd() ? list(client) : change(words, client);
        } catch (IllegalArgumentException e) {
            throw ArgumentCursor.invalidArgument(String.valueOf(e.getMessage()));
        }
        return new Request.Follow(List.of(), () -> begin(work, client));
    }

    private static BlockingOperation change(ArgumentCursor words, CommandDispatcher client) {
        String pattern = words.takeText("pattern");
        if (pattern.equalsIgnoreCase("CLOCK") && !isAtPolicy(words)) {
            return confirmTime(words, client);
        }
        RetentionPolicy.requireValid(pattern);
        User limits = client.permissions().userIfRestricted();
        RetentionPolicyAuthorizer.requireAppend(limits, pattern);
        boolean isForAll = words.takeKeyword("ALL");
        RetentionPolicy rule = words.takeKeyword("REMOVE") ? null : takePolicy(pattern, words);
        boolean isDryRun = words.takeKeyword("DRYRUN");
        isForAll = isForAll || words.takeKeyword("ALL");
        isDryRun = isDryRun || words.takeKeyword("DRYRUN");
        words.requireEnd();
        // REMOVE can delete, too: it exposes the streams to a shorter pattern.
        if (rule == null || rule.keep() != RetentionPolicy.Keep.FOREVER) {
            RetentionPolicyAuthorizer.requireTrim(limits, pattern);
        }
        PolicyVisibility visibility = new PolicyVisibility(limits);
        if (isDryRun) {
            return retention -> {
                PolicyPreview preview =
                        rule == null
                                ? retention.previewRemove(pattern, visibility)
                                : retention.previewSet(rule, visibility);
                return () -> RetentionPolicyReplies.writePreview(preview, client.replyWriter());
            };
        }
        if (rule != null && pattern.equals(RetentionPolicy.EVERYTHING) && !isForAll) {
            return retention -> {
                throw ArgumentCursor.invalidArgument(
                        "pattern * matches all streams, and %s: to confirm, add ALL after the pattern"
                                .formatted(retention.describeDeletionsBy(rule, visibility)));
            };
        }
        String user = client.permissions().userName();
        return retention -> {
            if (rule == null) {
                retention.removePolicy(pattern, user);
            } else {
                retention.setPolicy(rule, user);
            }
            return client::replyOk;
        };
    }

    /** Returns true if a policy follows, in which case CLOCK is the name of a stream. */
    private static boolean isAtPolicy(ArgumentCursor words) {
        return words.isKeyword("ALL")
                || words.isKeyword("REMOVE")
                || Arrays.stream(RetentionPolicy.Keep.values())
                        .anyMatch(keep -> words.isKeyword(keep.name()));
    }

    private static BlockingOperation confirmTime(ArgumentCursor words, CommandDispatcher client) {
        long millis = words.takeTime("CLOCK");
        boolean wasWrong = words.takeKeyword("CORRECTED");
        words.requireEnd();
        // Confirming the time resumes the DAYS and IDLE policies of all streams.
        RetentionPolicyAuthorizer.requireTrim(
                client.permissions().userIfRestricted(), RetentionPolicy.EVERYTHING);
        return retention -> {
            retention.confirmTime(millis, wasWrong);
            return client::replyOk;
        };
    }

    private static RetentionPolicy takePolicy(String pattern, ArgumentCursor words) {
        for (RetentionPolicy.Keep keep : RetentionPolicy.Keep.values()) {
            if (words.takeKeyword(keep.name())) {
                return new RetentionPolicy(
                        pattern,
                        keep,
                        keep.hasCount() ? words.takeNumber("number after " + keep) : 0);
            }
        }
        throw words.unexpectedArgumentError(KINDS);
    }

    private static void begin(BlockingOperation work, CommandDispatcher client) {
        RetentionManager retention = client.commands().retention();
        client.asyncCommand()
                .beginBlocking(() -> {
                    try {
                        return work.run(retention);
                    } catch (IOException e) {
                        return rejection(ErrorReplies.of(ReadExceptionMapper.toFailure(e)));
                    } catch (RetentionException e) {
                        return rejection(e.errorReply());
                    } catch (CommandRejectedException e) {
                        return rejection(e.errorReply());
                    }
                });
    }

    private static Runnable rejection(String text) {
        return () -> {
            throw new CommandRejectedException(text);
        };
    }

    private static BlockingOperation list(CommandDispatcher client) {
        PolicyVisibility visibility = new PolicyVisibility(client.permissions().userIfRestricted());
        Node node = client.node();
        return retention -> {
            List<RetentionPolicyReport> reports = retention.listPolicies(visibility);
            boolean isByAge = reports.stream().anyMatch(report -> report.rule().keep().isByAge());
            String warning = isByAge ? ClockJumpWarning.formatAll(node) : null;
            return () ->
                    RetentionPolicyReplies.writeList(
                            reports, visibility, warning, client.replyWriter());
        };
    }
}
