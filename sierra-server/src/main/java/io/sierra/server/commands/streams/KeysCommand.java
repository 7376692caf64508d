package io.sierra.server.commands.streams;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.GlobArgumentParser;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.events.VisibleStreamLister;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.text.GlobPattern;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;

/** {@code KEYS <pattern>}: lists all streams whose id matches a glob pattern. */
final class KeysCommand implements ServerCommand.NonTransactional {
    private static final int MAX_KEYS = 100_000;
    private static final int MEMORY_FRACTION = 8;

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        GlobPattern pattern = GlobArgumentParser.parse(words.takeText("pattern"));
        words.requireEnd();
        return new FindKeys(
                pattern,
                client.connectionServices().options().buffers().memoryBytes() / MEMORY_FRACTION);
    }

    private record FindKeys(GlobPattern pattern, long limitBytes)
            implements ClientReadRequest.Listing {
        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            MatchingStreamIdCollector found = new MatchingStreamIdCollector(pattern);
            StreamNameRange rest = new StreamNameRange(pattern.literalPrefix(), new byte[] {});
            boolean hasMore = true;
            for (int parts = 0; hasMore; parts++) {
                ReadContext.checkLongRunningRead(parts);
                StreamListPage page =
                        VisibleStreamLister.listPage(rest, VisibleStreamLister.MAX_LISTED, context);
                found.addAll(page);
                if (found.count() > MAX_KEYS) {
                    throw new CommandRejectedException(
                            "ERR more than " + MAX_KEYS + " streams match, use SCAN");
                }
                if (found.heldBytes() > limitBytes) {
                    throw new CommandRejectedException(
                            "OOM the reply would exceed the %d bytes that limits.memory_bytes allows: use SCAN"
                                    .formatted(limitBytes));
                }
                hasMore = page.hasMore();
                rest = hasMore ? rest.after(page.resumeAfter().orElseThrow().utf8()) : rest;
            }
            found.write(out);
        }
    }
}
