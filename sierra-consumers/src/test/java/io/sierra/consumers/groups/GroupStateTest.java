package io.sierra.consumers.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.MemberStall;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.MemberTimeout;
import io.sierra.consumers.groups.state.StreamHoldRequest;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SampledTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@IntegrationTest
final class GroupStateTest {
    private static final GroupFilter FILTER = new GroupFilter(List.of("größe"), "客户-");

    private static MemberState member(String name) {
        return new MemberState(UUID.randomUUID(), name, 1, 1_797_930_000_000L);
    }

    /** Hands partitions over, as the members' nodes would, until the group is balanced. */
    private static ConsumerGroup rebalanced(ConsumerGroup group) {
        for (MemberState member : group.members()) {
            for (int id : group.partitionsToMove(member.id(), StreamHoldRequest.NONE)) {
                return rebalanced(
                        group.reassignPartitions(
                                member.id(), Map.of(id, group.partitions().get(id).next())));
            }
        }
        return group;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void randomJoinsAndLeaves_keepPartitionsEvenlyAssigned(long seed) throws IOException {
        Random random = new Random(seed);
        ConsumerGroup group =
                ConsumerGroup.startingAt(new long[1 + random.nextInt(100)], FILTER, 0);
        List<MemberState> members = new ArrayList<>();
        for (int change = 0; change < 200; change++) {
            if (members.isEmpty() || random.nextInt(5) < 2) {
                members.add(member("w" + change));
                group = group.with(members.getLast(), FILTER);
            } else {
                MemberState gone = members.remove(random.nextInt(members.size()));
                group = group.removeMembers(gone::equals);
            }
            group = rebalanced(group);

            assertThat(group.members()).isEqualTo(members);
            ConsumerGroup current = group;
            IntSummaryStatistics counts =
                    members.stream()
                            .mapToInt(member -> current.partitionsOf(member.id()).size())
                            .summaryStatistics();
            if (!members.isEmpty()) {
                assertThat(counts.getSum()).isEqualTo(group.partitions().size());
                assertThat(counts.getMax() - counts.getMin()).isLessThanOrEqualTo(1);
            }
            assertThat(GroupStateCodec.read(GroupStateCodec.write(group))).isEqualTo(group);
        }
    }

    /** Also checks that rebalancing terminates: otherwise {@link #rebalanced} would not return. */
    @ParameterizedTest
    @MethodSource("seeds")
    @SampledTest
    void unreadablePartitions_moveToHealthyNodes_andOthersStayBalanced(long seed)
            throws IOException {
        Random random = new Random(seed);
        int count = 32;
        ConsumerGroup group = ConsumerGroup.startingAt(new long[count], FILTER, 0);
        for (int i = 0; i < 5; i++) {
            group = group.with(new MemberState(UUID.randomUUID(), "w" + i, i % 3, 0), FILTER);
        }
        for (int change = 0; change < 200; change++) {
            Set<Integer> failed =
                    random.ints(random.nextInt(40), 0, count).boxed().collect(toSet());
            MemberState changed = group.members().get(random.nextInt(5));
            group =
                    rebalanced(
                            group.updateMember(changed.withHealth(/* newStall= */ null, failed)));

            Map<UUID, Integer> sound = new HashMap<>();
            for (int id = 0; id < count; id++) {
                int partition = id;
                Set<Integer> failing =
                        group.members().stream()
                                .filter(one -> one.unreadable().contains(partition))
                                .map(MemberState::node)
                                .collect(toSet());
                UUID owner = requireNonNull(group.partitions().get(id).owner());
                assertThat(failing.contains(requireNonNull(group.memberOf(owner)).node()))
                        .isEqualTo(failing.size() == 3)
                        .isEqualTo(group.unreadablePartitions().contains(id));
                sound.merge(owner, failing.isEmpty() ? 1 : 0, Integer::sum);
            }
            IntSummaryStatistics counts =
                    group.members().stream()
                            .mapToInt(one -> sound.getOrDefault(one.id(), 0))
                            .summaryStatistics();
            assertThat(counts.getMax() - counts.getMin()).isLessThanOrEqualTo(1);
            assertThat(GroupStateCodec.read(GroupStateCodec.write(group))).isEqualTo(group);
        }
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 1, 5);
    }

    @Test
    void trialWithoutItsReplacedFilter_selectsAllEvents() throws IOException {
        byte[] state = "{\"options\":{\"trial_since\":7}}".getBytes(UTF_8);

        assertThat(GroupStateCodec.readOptions(state).trial())
                .isEqualTo(new GroupOptions.Trial(7, GroupFilter.ALL));
    }

    @Test
    void stallsAndTimeouts_surviveSerialization() throws IOException {
        MemberState gone = member("gone");
        ConsumerGroup group =
                ConsumerGroup.startingAt(new long[2], FILTER, 0)
                        .with(gone, FILTER)
                        .with(member("").withHealth(new MemberStall("客户", 7), Set.of()), FILTER)
                        .removeTimedOutMember(gone.id(), new MemberTimeout("größe", 8))
                        .resetCheckpoints(new long[2]);

        assertThat(group.lastTimeout()).isEqualTo(new MemberTimeout("größe", 8));
        assertThat(GroupStateCodec.read(GroupStateCodec.write(group))).isEqualTo(group);
    }

    @Test
    void checkpoint_isAdvancedOnlyByPartitionOwner() {
        MemberState first = member("first");
        MemberState second = member("second");
        ConsumerGroup group =
                rebalanced(
                        ConsumerGroup.startingAt(new long[2], FILTER, 0)
                                .with(first, FILTER)
                                .with(second, FILTER));
        Map<Integer, Long> all = Map.of(0, 7L, 1, 7L);

        ConsumerGroup moved = group.advanceCheckpoints(first.id(), all);

        assertThat(moved.partitionsOf(first.id()).values()).containsExactly(7L);
        assertThat(moved.partitionsOf(second.id())).isEqualTo(group.partitionsOf(second.id()));
        assertThat(moved.lag((_, next) -> Math.max(0, 10 - next)))
                .isEqualTo(
                        group.lag((_, next) -> Math.max(0, 10 - next))
                                - 7
                                + firstNext(group, first));
    }

    private static long firstNext(ConsumerGroup group, MemberState member) {
        return group.partitionsOf(member.id()).values().iterator().next();
    }
}
