package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.StoreIdentity;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An answer is written as {@code address=store}, where {@code down} stands for no store. */
final class StoreChoiceTest {
    private static final Map<String, StoreIdentity> STORES =
            Map.of(
                    "parent", new StoreIdentity("parent", List.of(), "c0"),
                    "own", new StoreIdentity("own", List.of("parent"), "c1"),
                    "sibling", new StoreIdentity("sibling", List.of("parent"), "c2"),
                    "child", new StoreIdentity("child", List.of("own", "parent"), "c3"),
                    "other", new StoreIdentity("other", List.of(), ""),
                    "third", new StoreIdentity("third", List.of(), ""),
                    "ownWithoutId", new StoreIdentity("", List.of(), "c1"),
                    "otherWithoutId", new StoreIdentity("", List.of(), "c9"));

    private static List<NodeAddress> addresses(String names) {
        return Stream.of(names.split(" ", -1)).map(NodeAddress::parse).toList();
    }

    private static NodeAddress addressIn(String answer) {
        return NodeAddress.parse(answer.substring(0, 1));
    }

    private static Optional<StoreIdentity> storeIn(String answer) {
        return Optional.ofNullable(STORES.get(answer.substring(2)));
    }

    /** The first answer is the client's store, and {@code d} is a discovered address. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    # listed | answers | store in the end
                    a   | a=own a=other                                       | own
                    a   | a=own a=down a=other a=down a=other                 | own
                    a b | a=own a=down b=other a=other                        | own
                    a   | a=own a=parent                                      | own
                    a   | a=own d=own a=child                                 | child
                    a   | a=own a=sibling                                     | sibling
                    a   | a=own a=sibling a=own                               | sibling
                    a   | a=own a=down d=child                                | own
                    a b | a=own b=own a=child                                 | own
                    a b | a=own b=own d=own a=child b=child                   | child
                    a b | a=own b=own a=child b=down                          | child
                    a b | a=own b=other a=child                               | child
                    a b | a=own d=own a=child b=down                          | own
                    a b | a=own d=own a=child d=down b=down                   | child
                    a b | a=own b=down a=child                                | own
                    a b | a=own b=down a=child b=down                         | child
                    a   | a=own a=ownWithoutId a=other                        | own
                    a   | a=ownWithoutId a=own a=other                        | own
                    a   | a=ownWithoutId a=other                              | other
                    a   | a=own a=otherWithoutId a=own                        | otherWithoutId
                    a b | a=ownWithoutId b=otherWithoutId a=down              | ownWithoutId
                    """)
    void client_movesOnlyToASuccessor(String listed, String answers, String expected) {
        String[] steps = answers.split(" ", -1);
        StoreChoice choice = new StoreChoice(addresses(listed), storeIn(steps[0]).orElseThrow());
        for (String answer : steps) {
            choice.record(addressIn(answer), storeIn(answer));
            choice.followSuccessor(Set.of());
        }
        assertThat(choice.own()).isEqualTo(STORES.get(expected));
    }

    @Test
    void workingConnection_keepsTheStore_behindALoadBalancer() {
        StoreChoice choice = new StoreChoice(addresses("a"), storeIn("a=own").orElseThrow());
        choice.record(addressIn("a"), storeIn("a=child"));

        assertThat(choice.followSuccessor(Set.of(addressIn("a")))).isFalse();
        assertThat(choice.followSuccessor(Set.of(addressIn("d")))).isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    # listed | answers | is decided | winner
                    a     | a=own                        | true  | own
                    a b   | a=own                        | false | own
                    a b   | a=own b=down                 | true  | own
                    a b   | a=own b=other                | true  | tie
                    a b   | a=own b=child                | true  | tie
                    a b   | b=otherWithoutId a=own       | true  | own
                    a b c | a=own b=ownWithoutId         | true  | own
                    a b c | a=other b=own                | false | tie
                    a b c | a=other b=own c=own          | true  | own
                    a b c | a=other b=own c=third        | true  | tie
                    """)
    void start_takesTheStoreOfMostAddresses(
            String listed, String answers, boolean isDecided, String winner) {
        StoreVote vote = new StoreVote(addresses(listed));
        for (String answer : answers.split(" ", -1)) {
            vote.record(addressIn(answer), storeIn(answer));
        }
        assertThat(vote.isDecided()).isEqualTo(isDecided);
        assertThat(vote.winner()).isEqualTo(Optional.ofNullable(STORES.get(winner)));
    }
}
