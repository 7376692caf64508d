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
        out.writeArrayHeader(reports.size());
        for (RetentionPolicyReport report : reports) {
            RetentionPolicy policy = report.rule();
            out.writeMapHeader(POLICY_FIELDS);
            out.writeField("pattern", policy.pattern().getBytes(UTF_8));
            out.writeField("keep", policy.keep().text());
            out.writeBulkString("count");
            out.writeIntegerIf(policy.keep().hasCount(), policy.count());
            out.writeBulkString("gone");
            out.writeIntegerIf(visibility.mayReadAllMatching(policy.pattern()), report.gone());
            out.writeBulkString("oldest");
            report.oldestMillis().ifPresentOrElse(out::writeInteger, out::writeNull);
            out.writeBulkString("warning");
            out.writeBulkStringOrNull(policy.keep().isByAge() ? clockWarning : null);
        }
    }

    static void writePreview(PolicyPreview preview, RespWriter out) {
        out.writeMapHeader(PREVIEW_FIELDS);
        out.writeField("matched", preview.matched());
        out.writeField("streams", preview.streams());
        out.writeField("events", preview.events());
        out.writeBulkString("oldest");
        preview.oldestMillis().ifPresentOrElse(out::writeInteger, out::writeNull);
        out.writeBulkString("newest");
        preview.newestMillis().ifPresentOrElse(out::writeInteger, out::writeNull);
        out.writeBulkString("sample");
        out.writeArray(preview.sample(), stream -> out.writeBulkString(stream.utf8()));
        out.writeField("complete", preview.isComplete());
    }
}
