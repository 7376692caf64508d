package io.sierra.consumers.streamgroups;

import io.sierra.consumers.streamgroups.GroupRequest.Acknowledge;
import io.sierra.consumers.streamgroups.GroupRequest.AddConsumer;
import io.sierra.consumers.streamgroups.GroupRequest.AutoClaim;
import io.sierra.consumers.streamgroups.GroupRequest.Claim;
import io.sierra.consumers.streamgroups.GroupRequest.Create;
import io.sierra.consumers.streamgroups.GroupRequest.Destroy;
import io.sierra.consumers.streamgroups.GroupRequest.Drop;
import io.sierra.consumers.streamgroups.GroupRequest.ForgetConsumer;
import io.sierra.consumers.streamgroups.GroupRequest.GiveBack;
import io.sierra.consumers.streamgroups.GroupRequest.Offer;
import io.sierra.consumers.streamgroups.GroupRequest.ReadAgain;
import io.sierra.consumers.streamgroups.GroupRequest.SetPosition;
import io.sierra.consumers.streamgroups.GroupRequest.Take;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of consumer group requests, such as reads and acknowledgements, that is stored as one
 * event in the {@link GroupRequestLog}. It is the payload of a {@code Requests} event, encoded by
 * {@link GroupRequestLogEncoder}.
 *
 * <pre>
 * byte    format, {@value #FORMAT}
 * number  millis
 * number  maxDeliveries
 * up to the end, for each request:
 *   number  kind, as in {@link #write}
 *   …       the components of its record, in their order
 * </pre>
 *
 * <p>Neither this encoding nor its effect on {@link GroupStateMachine} may ever change. New
 * behavior needs a new format, which may be written only once all nodes support it.
 *
 * @param millis the writing node's clock; {@link #IN_TRANSACTION} in a transaction
 * @param maxDeliveries the writing node's limit on deliveries before parking; 0 for no limit
 */
record GroupRequestBatch(long millis, long maxDeliveries, List<GroupRequest> all) {
    /** The fixed timestamp of acknowledgements in transactions, so retries have equal bytes. */
    static final long IN_TRANSACTION = 0;

    private static final int FORMAT = 1;

    byte[] encode() {
        GroupRequestLogEncoder out =
                new GroupRequestLogEncoder(FORMAT).number(millis).number(maxDeliveries);
        all.forEach(request -> write(request, out));
        return out.toBytes();
    }

    private static void write(GroupRequest request, GroupRequestLogEncoder out) {
        switch (request) {
            case Create it -> begin(1, it, out).position(it.position());
            case Destroy it -> begin(2, it, out);
            case SetPosition it -> begin(3, it, out).position(it.position());
            case AddConsumer it -> begin(4, it, out).name(it.consumer());
            case ForgetConsumer it -> begin(5, it, out).name(it.consumer());
            case Offer it ->
                    begin(6, it, out).number(it.first()).number(it.end()).entries(it.entries());
            case Take it ->
                    begin(7, it, out)
                            .name(it.consumer())
                            .limit(it.limit())
                            .number(it.minIdleMillis())
                            .flag(it.needsNoAck());
            case ReadAgain it ->
                    begin(8, it, out).name(it.consumer()).limit(it.limit()).number(it.first());
            case AutoClaim it ->
                    begin(9, it, out)
                            .name(it.consumer())
                            .limit(it.limit())
                            .number(it.first())
                            .number(it.minIdleMillis())
                            .flag(it.isDelivery());
            case Claim it ->
                    begin(10, it, out)
                            .name(it.consumer())
                            .limit(it.limit())
                            .entries(it.entries())
                            .number(it.minIdleMillis())
                            .number(it.deliveredMillis())
                            .number(it.deliveries())
                            .flag(it.isDelivery())
                            .position(it.atLeast());
            case Acknowledge it -> begin(11, it, out).entries(it.entries());
            case GiveBack it ->
                    begin(12, it, out)
                            .entries(it.entries())
                            .number(it.deliveries())
                            .flag(it.undoesDelivery());
            case Drop it -> begin(13, it, out).entries(it.entries());
        }
    }

    private static GroupRequestLogEncoder begin(
            int kind, GroupRequest request, GroupRequestLogEncoder out) {
        return out.number(kind).name(request.group());
    }

    /** Decodes a payload; returns null if malformed, and throws if a newer release wrote it. */
    static @Nullable GroupRequestBatch decode(byte[] payload) throws IOException {
        try {
            GroupRequestLogDecoder in = new GroupRequestLogDecoder(payload, FORMAT);
            GroupRequestBatch requests =
                    new GroupRequestBatch(in.number(), in.number(), new ArrayList<>());
            while (!in.atEnd()) {
                requests.all.add(read((int) in.number(), in.name(), in));
            }
            return requests;
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    private static GroupRequest read(int kind, String group, GroupRequestLogDecoder in) {
        return switch (kind) {
            case 1 -> new Create(group, in.position());
            case 2 -> new Destroy(group);
            case 3 -> new SetPosition(group, in.position());
            case 4 -> new AddConsumer(group, in.name());
            case 5 -> new ForgetConsumer(group, in.name());
            case 6 -> new Offer(group, in.number(), in.number(), in.entries());
            case 7 -> new Take(group, in.name(), in.limit(), in.number(), in.flag());
            case 8 -> new ReadAgain(group, in.name(), in.limit(), in.number());
            case 9 ->
                    new AutoClaim(
                            group, in.name(), in.limit(), in.number(), in.number(), in.flag());
            case 10 ->
                    new Claim(
                            group,
                            in.name(),
                            in.limit(),
                            in.entries(),
                            in.number(),
                            in.number(),
                            in.number(),
                            in.flag(),
                            in.position());
            case 11 -> new Acknowledge(group, in.entries());
            case 12 -> new GiveBack(group, in.entries(), in.number(), in.flag());
            case 13 -> new Drop(group, in.entries());
            default -> throw new IllegalArgumentException("unknown request " + kind);
        };
    }
}
