package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.info.InfoReplyBuilder;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;
import java.util.List;

/** {@code INFO [section …]}, and {@code INFO CACHE} for compatibility with the Rust server. */
final class InfoCommand extends EventLoopCommand {
    /** The block size of the Rust server's read cache. */
    private static final int BLOCK_SIZE_BYTES = 65_536;

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        if (request.count() == 2 && request.isKeyword(1, "CACHE")) {
            cache(client.replyWriter());
            return;
        }
        List<String> sections = request.textsFrom(1);
        InfoReplyBuilder info = client.commands().infoReplyBuilder();
        Runnable answer =
                () ->
                        client.replyWriter()
                                .writeVerbatimString(
                                        info.build(
                                                sections,
                                                client.permissions().mayReadAllStreams()));
        if (client.asyncCommand().isInTransaction()) {
            answer.run();
        } else {
            client.asyncCommand()
                    .begin(work -> info.refreshSections(sections, () -> work.complete(answer)));
        }
    }

    /** Writes zeros, for tools that expect this reply. This server uses only the page cache. */
    private static void cache(RespWriter out) {
        out.writeMapHeader(8);
        out.writeField("hits", 0);
        out.writeField("misses", 0);
        out.writeBulkString("hit_ratio");
        out.writeDouble(0);
        out.writeField("entries", 0);
        out.writeField("memory_bytes", 0);
        out.writeField("max_bytes", 0);
        out.writeField("block_size_bytes", BLOCK_SIZE_BYTES);
        out.writeField("evictions", 0);
    }
}
