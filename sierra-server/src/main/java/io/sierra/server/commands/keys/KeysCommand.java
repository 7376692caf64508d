package io.sierra.server.commands.keys;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.events.StreamLists;
import io.sierra.server.commands.internal.GlobArguments;
import io.sierra.server.connection.Read;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.text.GlobPattern;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;

/** {@code KEYS <pattern>}: lists all streams whose id matches a glob pattern. */
public final class KeysCommand extends KeyCommand {
    private static final int MAX_KEYS = 100_000;
    private static final int MEMORY_FRACTION = 8;

    @Override
    public Request parse(Words words, Client client) {
        GlobPattern pattern = GlobArguments.parse(words.takeText("pattern"));
        words.requireEnd();
        return new FindKeys(pattern, client.frontEnd().options().memoryBytes() / MEMORY_FRACTION);
    }

    private record FindKeys(GlobPattern pattern, long limitBytes) implements Read.Listing {
        @Override
        public void answer(ReadContext context, RespWriter out) throws IOException {
            KeyCollector found = new KeyCollector(pattern);
            StreamRange rest = new StreamRange(pattern.literalStart(), new byte[] {});
            boolean hasMore = true;
            for (int parts = 0; hasMore; parts++) {
                ReadContext.requirePatience(parts);
                StreamPage page = StreamLists.page(rest, StreamLists.MAX_LISTED, context);
                found.addAll(page);
                if (found.count() > MAX_KEYS) {
                    throw new RefusedException(
                            "ERR more than " + MAX_KEYS + " streams match, use SCAN");
                }
                if (found.heldBytes() > limitBytes) {
                    throw new RefusedException(
                            "OOM the reply would exceed the %d bytes that limits.memory_bytes allows: use SCAN"
                                    .formatted(limitBytes));
                }
                hasMore = page.hasMore();
                rest = hasMore ? rest.after(page.goesOnAfter().orElseThrow().utf8()) : rest;
            }
            found.write(out);
        }
    }
}
