package io.sierra.client.internal.projection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MissedExpiredEventDetectorTest {
    private static MissedExpiredEventDetector detector(String prefix, String name, String json)
            throws Exception {
        StoredEvent tombstone =
                new StoredEvent(
                        new UUID(0, 0),
                        0,
                        100,
                        0,
                        0,
                        "$erased",
                        name,
                        new byte[0],
                        json.getBytes(UTF_8));
        MissedExpiredEventDetector detector =
                new MissedExpiredEventDetector(
                        (start, visitor) -> visitor.accept(tombstone),
                        StreamPrefixes.of(prefix),
                        0);
        detector.refresh(0, 1);
        return detector;
    }

    private static MissedExpiredEventDetector trimOf(String stream) throws Exception {
        return detector(
                "",
                "StreamTrimmed",
                "{\"stream\":\"%s\",\"first_version\":0,\"last_version\":2,\"first_sequence\":10,\"last_sequence\":20}"
                        .formatted(stream));
    }

    @Test
    void tombstones_areReadOnceForEachBatch() throws Exception {
        List<Long> scans = new ArrayList<>();
        MissedExpiredEventDetector detector =
                new MissedExpiredEventDetector(
                        (start, visitor) -> scans.add(start), StreamPrefixes.ALL, 0);
        detector.refresh(0, 1);
        detector.refresh(5, 1);
        assertThat(scans).hasSize(1);
        detector.refresh(9, 2);
        assertThat(scans).hasSize(2);
    }

    @Test
    void trim_countsOnlyIfItsLastEventIsSkipped() throws Exception {
        assertThat(trimOf("a").skip(20, 21))
                .isEqualTo(new MissedExpiredEventDetector.Expiry(20, 3, "stream a"));
        MissedExpiredEventDetector delivered = trimOf("a");
        assertThat(delivered.skip(11, 20)).isNull();
        assertThat(delivered.skip(21, 30)).isNull();
        assertThat(delivered.lastExpired()).isEqualTo(20);
    }

    @Test
    void trimsOfSnapshotsAndSystemStreams_doNotCount() throws Exception {
        assertThat(trimOf("a~").skip(0, 30)).isNull();
        assertThat(trimOf("$processor-a-1").skip(0, 30)).isNull();
        String cleanup =
                "{\"prefix\":\"$deadline-\",\"except\":[],\"first_sequence\":10,\"last_sequence\":20}";
        assertThat(detector("", "PrefixExpired", cleanup).skip(0, 30)).isNull();
    }

    /** Deadline records expire only by prefix, so a trimmed stream of that kind is ordinary. */
    @Test
    void trimsOfApplicationStreamsThatBeginWithADollar_count() throws Exception {
        assertThat(trimOf("$price").skip(0, 30)).isNotNull();
        assertThat(trimOf("$deadline-report").skip(0, 30)).isNotNull();
    }

    @Test
    void retentionPolicy_neverCoversStreamsThatBeginWithADollar() throws Exception {
        String json = "{\"prefix\":\"\",\"except\":[],\"first_sequence\":10,\"last_sequence\":20}";
        assertThat(detector("price", "PrefixExpired", json).skip(0, 30)).isNotNull();
        assertThat(detector("$price", "PrefixExpired", json).skip(0, 30)).isNull();
    }

    @Test
    void retentionPolicy_countsIfItMayCoverASelectedStream() throws Exception {
        String json =
                "{\"prefix\":\"log-\",\"except\":[\"log-audit*\"],\"first_sequence\":10,\"last_sequence\":20}";
        for (String prefix : List.of("", "log-", "log-web-")) {
            assertThat(detector(prefix, "PrefixExpired", json).skip(15, 16)).isNotNull();
            assertThat(detector(prefix, "PrefixExpired", json).skip(21, 30)).isNull();
        }
        for (String prefix : List.of("order-", "log-audit-")) {
            assertThat(detector(prefix, "PrefixExpired", json).skip(0, 30)).isNull();
        }
    }

    @Test
    void retentionPolicy_countsOnlyUpToItsLastEvent() throws Exception {
        String json =
                "{\"prefix\":\"\",\"first_sequence\":10,\"last_sequence\":20,\"events_end\":15}";
        assertThat(detector("", "PrefixExpired", json).skip(14, 15)).isNotNull();
        assertThat(detector("", "PrefixExpired", json).skip(15, 30)).isNull();
        assertThat(detector("", "PrefixExpired", json.replace("15", "0")).skip(0, 30)).isNull();
    }

    @Test
    void expiredReceipts_doNotCount() throws Exception {
        String json = "{\"prefix\":\"request:\",\"first_sequence\":10,\"last_sequence\":20}";
        assertThat(detector("", "PrefixExpired", json).skip(0, 30)).isNull();
        assertThat(trimOf("request:1").skip(0, 30)).isNull();
    }

    @Test
    void trimOfRejectionReasons_isIgnored() throws Exception {
        assertThat(trimOf("$deadline-$reason-a").skip(0, 100)).isNull();
    }
}
