package io.sierra.server.commands.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.server.resp.RespWriter;
import io.sierra.server.retention.PolicyPreview;
import io.sierra.server.retention.PolicyVisibility;
import io.sierra.server.retention.RetentionPolicy;
import io.sierra.server.retention.RetentionPolicyReport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes the replies of {@code ERETAIN}. */
final class RetentionPolicyReplies {
    private static final int POLICY_FIELDS = 6;
    private static final int PREVIEW_FIELDS = 7;

    private RetentionPolicyReplies() {}

    /** Writes the policies. {@code clockWarning} is null unless a node awaits ERETAIN CLOCK. */
    static void writeList(
            List<RetentionPolicyReport> reports,
            PolicyVisibility visibility,
            @Nullable String clockWarning,
            RespWriter out) {
        out.arrayHeader(reports.size());
        for (RetentionPolicyReport report : reports) {
            RetentionPolicy policy = report.rule();
            out.mapHeader(POLICY_FIELDS);
            out.bulk("pattern");
            out.bulk(policy.pattern().getBytes(UTF_8));
            out.bulk("keep");
            out.bulk(policy.keep().text());
            out.bulk("count");
            integerOrNull(policy.keep().hasCount(), policy.count(), out);
            out.bulk("gone");
            integerOrNull(visibility.seesAllOf(policy.pattern()), report.gone(), out);
            out.bulk("oldest");
            report.oldestMillis().ifPresentOrElse(out::integer, out::nullValue);
            out.bulk("warning");
            if (clockWarning != null && policy.keep() == RetentionPolicy.Keep.DAYS) {
                out.bulk(clockWarning);
            } else {
                out.nullValue();
            }
        }
    }

    private static void integerOrNull(boolean isPresent, long value, RespWriter out) {
        if (isPresent) {
            out.integer(value);
        } else {
            out.nullValue();
        }
    }

    static void writePreview(PolicyPreview preview, RespWriter out) {
        out.mapHeader(PREVIEW_FIELDS);
        out.bulk("matched");
        out.integer(preview.matched());
        out.bulk("streams");
        out.integer(preview.streams());
        out.bulk("events");
        out.integer(preview.events());
        out.bulk("oldest");
        preview.oldestMillis().ifPresentOrElse(out::integer, out::nullValue);
        out.bulk("newest");
        preview.newestMillis().ifPresentOrElse(out::integer, out::nullValue);
        out.bulk("sample");
        out.arrayHeader(preview.sample().size());
        preview.sample().forEach(stream -> out.bulk(stream.utf8()));
        out.bulk("complete");
        out.bool(preview.isComplete());
    }
}
