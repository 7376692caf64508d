package io.sierra.consumers.streamgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import io.sierra.consumers.streamgroups.GroupRequestLog.Event;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Pins the stored format. Neither the golden bytes nor the resulting state may ever change. */
final class GroupRequestBatchTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final DeliveryLimit TWO = new DeliveryLimit(2, 100);
    private static final GroupDeliveryPosition START =
            new GroupDeliveryPosition(0, new TrackedEntry(0, 0), GroupDeliveryPosition.UNKNOWN);

    private static final GroupRequestBatch EACH_KIND =
            new GroupRequestBatch(
                    NOW,
                    /* maxDeliveries= */ 3,
                    List.of(
                            new Create("ö", START),
                            new Create("h", START),
                            new Destroy("h"),
                            new SetPosition(
                                    "ö", new GroupDeliveryPosition(1, new TrackedEntry(9, 0), 1)),
                            new AddConsumer("ö", "c"),
                            new Offer(
                                    "ö",
                                    0,
                                    9,
                                    List.of(
                                            entry(0), entry(1), entry(2), entry(4), entry(5),
                                            entry(6))),
                            new Take("ö", "a", TWO, GroupRequest.NONE, /* needsNoAck= */ false),
                            new Take(
                                    "ö",
                                    "b",
                                    TWO,
                                    /* minIdleMillis= */ 50,
                                    /* needsNoAck= */ false),
                            new ReadAgain("ö", "a", TWO, /* first= */ 0),
                            new AutoClaim(
                                    "ö",
                                    "b",
                                    TWO,
                                    /* first= */ 2,
                                    /* minIdleMillis= */ 0,
                                    /* isDelivery= */ true),
                            new Claim(
                                    "ö",
                                    "c",
                                    TWO,
                                    List.of(entry(0)),
                                    /* minIdleMillis= */ 0,
                                    NOW - 7,
                                    GroupRequest.NONE,
                                    /* isDelivery= */ true,
                                    START),
                            new ReadAgain("ö", "b", TWO, /* first= */ 0),
                            new Acknowledge("ö", List.of(entry(4))),
                            new GiveBack(
                                    "ö",
                                    List.of(entry(1)),
                                    GiveBack.FATAL,
                                    /* undoesDelivery= */ false),
                            new Drop("ö", List.of(entry(5))),
                            new ForgetConsumer("ö", "b")));

    private static final String REQUESTS =
            "0180c0e285e368060204c3b6000000000102026800000000010402680604c3b602120000020804c3"
                + "b602630c04c3b600120cbe0f00060102060102060304060102060102060e04c3b6026104c8010100"
                + "0e04c3b6026204c80164001004c3b6026104c801001204c3b6026204c8010400021404c3b6026304"
                + "c801020c0b0600f2bfe285e368010200cf0f0000011004c3b6026204c801001604c3b602c80f0806"
                + "1804c3b602060506feffffffffffffffff01001a04c3b6020708060a04c3b60262";
    private static final String SNAPSHOT =
            "01020204c3b60cc60f0a060c0002c0843d04026180c0e285e36880c0e285e368026380c0e285e368"
                + "80c0e285e368060a090602f2bfe285e3680400010206010efeffffffffffffffff01020102060100"
                + "0602c691da811f";

    private static TrackedEntry entry(long version) {
        return new TrackedEntry(1000 - version, version, /* size= */ 3);
    }

    @Test
    void requests_matchGoldenBytes() throws IOException {
        assertThat(HexFormat.of().formatHex(EACH_KIND.encode())).isEqualTo(REQUESTS);
        assertThat(GroupRequestBatch.decode(HexFormat.of().parseHex(REQUESTS)))
                .isEqualTo(EACH_KIND);
    }

    @Test
    void stateAfterRequests_matchesGoldenSnapshot() throws IOException {
        GroupStateMachine lists = new GroupStateMachine();
        lists.apply(/* version= */ 0, EACH_KIND, _ -> {});
        byte[] golden = HexFormat.of().parseHex(SNAPSHOT);

        assertThat(HexFormat.of().formatHex(new StreamGroupsState(1, lists).encode()))
                .isEqualTo(SNAPSHOT);
        StreamGroupsState read = Objects.requireNonNull(StreamGroupsState.decode(golden, _ -> {}));
        assertThat(Objects.requireNonNull(read.lists().groups().get("ö")).pending().all().values())
                .containsExactly(
                        new UnackedEntry(entry(0), "c", NOW - 7, 2, /* isSetAside= */ false),
                        new UnackedEntry(
                                entry(1), null, NOW, GiveBack.FATAL, /* isSetAside= */ true),
                        new UnackedEntry(entry(2), null, NOW, 3, /* isSetAside= */ true));
    }

    @Test
    void decode_newerFormat_throws() {
        assertThatThrownBy(() -> GroupRequestBatch.decode(new byte[] {2, 0, 0}))
                .hasMessageContaining("format 2");
        assertThatThrownBy(() -> StreamGroupsState.decode(new byte[] {2, 0, 0}, _ -> {}))
                .hasMessageContaining("upgrade this node");
    }

    @Test
    void corruptPayloads_areRejectedOrApplyWithoutError() throws IOException {
        for (String golden : List.of(REQUESTS, SNAPSHOT)) {
            for (int bit = Byte.SIZE; bit < golden.length() * 4; bit++) {
                byte[] bytes = HexFormat.of().parseHex(golden);
                bytes[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
                assertThat(StreamGroupsState.decode(Arrays.copyOf(bytes, bit / Byte.SIZE), _ -> {}))
                        .isNull();
                GroupRequestBatch requests = GroupRequestBatch.decode(bytes);
                if (requests != null) {
                    assertThat(new GroupStateMachine().apply(/* version= */ 0, requests, _ -> {}))
                            .hasSameSizeAs(requests.all());
                }
            }
        }
    }

    @Test
    void replayer_onSnapshotMismatch_adoptsSnapshot() throws IOException {
        List<Event> events =
                new ArrayList<>(List.of(new Event(0, /* isSnapshot= */ false, EACH_KIND.encode())));
        GroupRequestLogReplayer reader =
                new GroupRequestLogReplayer(
                        "log",
                        new GroupRequestLog() {
                            @Override
                            public long endVersion() {
                                return events.size();
                            }

                            @Override
                            public void refreshFromLeader() {}

                            @Override
                            public List<Event> read(long first, long end) {
                                return events.subList((int) first, (int) end);
                            }

                            @Override
                            public @Nullable Event lastSnapshot(long first, long end) {
                                return null;
                            }
                        },
                        TestMemory.plenty());
        reader.catchUp();
        events.add(
                new Event(
                        1,
                        /* isSnapshot= */ true,
                        new StreamGroupsState(1, new GroupStateMachine()).encode()));

        reader.catchUp();

        assertThat(reader.snapshotMismatches()).isEqualTo(1);
        assertThat(reader.lists().groups()).isEmpty();
    }

    @Test
    void consumersWithoutPendingEntries_areRemovedAfterOneIdleDay() {
        GroupStateMachine lists = new GroupStateMachine();
        lists.apply(/* version= */ 0, EACH_KIND, _ -> {});

        lists.apply(
                /* version= */ 1,
                new GroupRequestBatch(
                        NOW + TimeUnit.HOURS.toMillis(25),
                        /* maxDeliveries= */ 0,
                        List.of(new AddConsumer("ö", "d"))),
                _ -> {});

        assertThat(Objects.requireNonNull(lists.groups().get("ö")).consumers())
                .containsOnlyKeys("c", "d");
    }
}
