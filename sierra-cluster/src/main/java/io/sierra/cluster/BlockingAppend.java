package io.sierra.cluster;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A synchronous append, for events that the server writes on its own behalf. */
public final class BlockingAppend extends AppendRequest {
    private final CompletableFuture<AppendResult> result = new CompletableFuture<>();

    private BlockingAppend(Command.Write command) {
        super(command.partitionKey(), command.events(), command.checks(), Sink.INSTANCE);
    }

    /** Appends events and waits for the result. */
    public static AppendResult append(Node node, Command.Write command) {
        BlockingAppend append = new BlockingAppend(command);
        Failure rejection = node.offer(append);
        return rejection == null ? append.result.join() : new Refused(rejection);
    }

    /** Submits all appends before waiting for any result, so that they share disk syncs. */
    public static List<AppendResult> appendAll(Node node, List<? extends Command.Write> commands) {
        List<BlockingAppend> appends = commands.stream().map(BlockingAppend::new).toList();
        for (BlockingAppend append : appends) {
            Failure rejection = node.offer(append);
            if (rejection != null) {
                append.result.complete(new Refused(rejection));
            }
        }
        return appends.stream().map(append -> append.result.join()).toList();
    }

    private enum Sink implements AppendSink {
        INSTANCE;

        @Override
        public void onCompleted(AppendRequest request, AppendResult result) {
            ((BlockingAppend) request).result.complete(result);
        }

        @Override
        public void flush() {}
    }
}
