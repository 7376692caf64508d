package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.groups.GroupStateCodec;
import io.sierra.tools.format.ExportedCheckpoint.GroupCheckpoint;
import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests what an import makes of a consumer group with parked, delayed and retrying streams. */
final class ExportedCheckpointTest {
    private static final String STATE =
            """
            {"names": ["Placed"], "prefix": "order-", "generation": 3,
             "members": [{"id": "00000000-0000-0000-0000-000000000001", "name": "w",
                          "node": 0, "since": 1, "hang": {"client": "w", "since": 2}}],
             "timeout": {"client": "v", "at": 3},
             "next": [4, 6, 8], "owners": [0, 0, 0], "max_deliveries": 5,
             "aside": [
               {"partition": 0, "next": 90, "round": 1, "streams": [
                 {"id": "order-parked", "sequence": 4, "at": 7, "state": "WAITING"}]},
               {"partition": 1, "next": 90, "round": 1, "streams": [
                 {"id": "order-delayed", "sequence": 6, "at": 7, "state": "WAITING"}]},
               {"partition": 2, "next": 90, "round": 1, "streams": [
                 {"id": "order-retrying", "row": [0, 8, 7, "RETRYING", 9, 2, 1, 9, 30, 1]}]}],
             "options": {"filter_version": 2, "backoff": 50, "rejections": {
               "1/7/order-delayed": {"sequence": 6, "deliveries": 2, "retry_at": 9, "text_at": 31}}}}
            """;

    private static ExportedCheckpoint checkpoint() throws IOException {
        byte[] payload = STATE.getBytes(UTF_8);
        return new GroupCheckpoint(
                GroupStateCodec.readWithFilterHistory(payload), /* startMillis= */ 0, payload);
    }

    @Test
    void failedStreams_countAsUnprocessed() throws IOException {
        assertThat(IntStream.range(0, 3).mapToLong(checkpoint()::next)).containsExactly(4L, 6L, 8L);
    }

    @Test
    void importedState_keepsTheSettings_andDropsMembersAndFailures() throws IOException {
        byte[] imported = checkpoint().at(new long[] {7, 0, 900}, _ -> null);

        assertThat(new String(imported, UTF_8))
                .isEqualTo(
                        """
                        {"names":["Placed"],"prefix":"order-","generation":0,"members":[],\
                        "next":[7,0,900],"owners":[-1,-1,-1],"max_deliveries":5,\
                        "options":{"filter_version":2,"erasures":false,"unstarted":false,\
                        "backoff":50,"extensions":[]}}\
                        """);
    }
}
