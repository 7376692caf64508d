package io.sierra.cluster;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** An append whose thread waits for the result, for what a server stores by itself. */
public final class BlockingAppend extends AppendRequest {
    private final CompletableFuture<AppendResult> result = new CompletableFuture<>();

    private BlockingAppend(Command.Write command) {
        super(command.partitionKey(), command.events(), command.checks(), Sink.INSTANCE);
    }

    /** Appends events and waits for the result. */
    public static AppendResult to(Node node, Command.Write command) {
        BlockingAppend append = new BlockingAppend(command);
        Failure refusal = node.offer(append);
        return refusal == null ? append.result.join() : new Refused(refusal);
    }

    /** Hands all appends over before it waits for the first, so that they share syncs. */
    public static List<AppendResult> allTo(Node node, List<? extends Command.Write> commands) {
        List<BlockingAppend> appends = commands.stream().map(BlockingAppend::new).toList();
        for (BlockingAppend append : appends) {
            Failure refusal = node.offer(append);
            if (refusal != null) {
                append.result.complete(new Refused(refusal));
            }
        }
        return appends.stream().map(append -> append.result.join()).toList();
    }

    private enum Sink implements AppendSink {
        INSTANCE;

        @Override
        public void completed(AppendRequest request, AppendResult result) {
            ((BlockingAppend) request).result.complete(result);
        }

        @Override
        public void flush() {}
    }
}
