package io.sierra.server.connection;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.sierra.cluster.Node;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.server.access.AccessControl;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.commands.CommandRegistry;
import io.sierra.server.config.ConfigGetValues;
import io.sierra.server.info.InfoReplyBuilder;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.retention.RetentionOptions;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.state.StateMemoryBudget;
import java.io.IOException;
import java.net.InetSocketAddress;

/** Serves commands on channels that the caller provides, with all permissions and no listener. */
public final class EmbeddedFrontEnd {
    private static final CommandTable TABLE = CommandTable.load();
    private static final ByteBufAllocator ALLOCATOR =
            new UnpooledByteBufAllocator(
                    /* preferDirect= */ false, /* disableLeakDetector= */ true);

    private final ConnectionServices frontEnd;
    private final CompletionQueue completions;

    public EmbeddedFrontEnd(GroupManager groups, EventLoop eventLoop) throws IOException {
        Node node = groups.node();
        FrontEndOptions options = FrontEndOptions.defaultsAt(new InetSocketAddress(0));
        SubscriptionManager subscriptions = SubscriptionManager.start(node, /* threadCount= */ 1);
        ServerMetrics metrics =
                new ServerMetrics(
                        TABLE.names(),
                        /* loopCount= */ 1,
                        new StateMemoryBudget(/* memoryBytes= */ 0),
                        subscriptions::count);
        ServerFacts facts =
                ServerFacts.create(
                        () -> 0,
                        /* requiresTls= */ false,
                        options.listener().maxConnections(),
                        "embedded");
        InfoReplyBuilder info = new InfoReplyBuilder(facts, metrics, node);
        CommandRegistry commands =
                new CommandRegistry(
                        TABLE,
                        options,
                        node::keyRule,
                        facts,
                        info,
                        subscriptions,
                        groups,
                        RetentionOptions.DEFAULT,
                        ConfigGetValues.NONE,
                        new StateMemoryBudget(options.buffers().memoryBytes()));
        AccessControl access =
                new AccessControl(
                        node,
                        AccessControlOptions.OPEN,
                        /* readsLocally= */ false,
                        TABLE,
                        new StateMemoryBudget(Long.MAX_VALUE));
        access.close(); // only stops the polling for changed users
        frontEnd = ConnectionServices.of(node, options, access, metrics, commands, ALLOCATOR);
        completions = new CompletionQueue(eventLoop, frontEnd.memory());
    }

    /** Serves a channel, which the caller must then register with the event loop. */
    public void serve(Channel channel) {
        FrontEndOptions options = frontEnd.options();
        channel.config()
                .setAllocator(ALLOCATOR)
                .setWriteBufferWaterMark(
                        new WriteBufferWaterMark(
                                options.buffers().outputLowWatermarkBytes(),
                                options.buffers().outputHighBytes()));
        channel.pipeline()
                .addLast(
                        new ClientConnection(
                                frontEnd,
                                channel,
                                completions,
                                frontEnd.metrics().eventLoopMetrics(0)));
    }
}
