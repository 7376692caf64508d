import io.lettuce.core.Consumer;
import io.lettuce.core.RedisBusyException;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisException;
import io.lettuce.core.StreamMessage;
import io.lettuce.core.XAutoClaimArgs;
import io.lettuce.core.XGroupCreateArgs;
import io.lettuce.core.XReadArgs;
import io.lettuce.core.XReadArgs.StreamOffset;
import io.lettuce.core.api.sync.RedisCommands;
import java.util.List;

/**
 * A standard Redis Streams worker on the stream "jobs", using Lettuce.
 *
 * <pre>java -cp 'lib/*' LettuceWorker.java [port]</pre>
 */
final class LettuceWorker {
    private static final String STREAM = "jobs";
    private static final String GROUP = "lettuce";
    private static final Consumer<String> CONSUMER =
            Consumer.from(GROUP, "worker-" + ProcessHandle.current().pid());

    public static void main(String[] args) throws InterruptedException {
        String port = args.length > 0 ? args[0] : "9090";
        RedisCommands<String, String> redis =
                RedisClient.create("redis://127.0.0.1:" + port).connect().sync();
        try {
            redis.xgroupCreate(
                    StreamOffset.from(STREAM, "0"), GROUP, XGroupCreateArgs.Builder.mkstream());
        } catch (RedisBusyException exists) {
            // Another worker has already created the group.
        }
        while (true) {
            try {
                for (StreamMessage<String, String> entry : nextEntries(redis)) {
                    System.out.println(
                            "handling " + entry.getId() + " " + entry.getBody().get("job"));
                    redis.xack(STREAM, GROUP, entry.getId());
                    System.out.println("acknowledged " + entry.getId());
                }
            } catch (RedisException e) {
                System.err.println(e);
                Thread.sleep(1000);
            }
        }
    }

    /** Claims entries that have been pending for five seconds, or else reads new entries. */
    @SuppressWarnings("unchecked") // xreadgroup takes an array of offsets
    private static List<StreamMessage<String, String>> nextEntries(
            RedisCommands<String, String> redis) {
        XAutoClaimArgs<String> claim = XAutoClaimArgs.Builder.xautoclaim(CONSUMER, 5000, "0-0");
        List<StreamMessage<String, String>> abandoned =
                redis.xautoclaim(STREAM, claim.count(10)).getMessages();
        if (!abandoned.isEmpty()) {
            return abandoned;
        }
        return redis.xreadgroup(
                CONSUMER,
                XReadArgs.Builder.count(10).block(2000),
                StreamOffset.lastConsumed(STREAM));
    }
}
