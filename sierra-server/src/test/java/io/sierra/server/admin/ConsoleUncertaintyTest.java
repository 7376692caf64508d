package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.SystemTest;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests that the console states as a fact only what it can know. */
@SystemTest
final class ConsoleUncertaintyTest extends ConsoleBrowserFixture {

    @Test
    void streamOnANodeThatReportsNoChanges_isMarkedUntilItDoes() throws IOException {
        run("EAPPEND", "order-1", "Placed", "secret");
        open("streams/order-1");
        browser.await("main", "secret");

        browser.evaluate(
                """
                import('/console/subscription.js').then(({Subscription}) => {
                    window.isSilent = true;
                    Object.defineProperty(Subscription.prototype, 'isSilent', {get: () => window.isSilent});
                })
                """);

        browser.await("main", "erased or deleted after");
        browser.evaluate("window.isSilent = false");
        browser.await("main:not(:has(.gap:not([hidden])))", "secret");
    }

    @Test
    void emptyList_speaksOnlyOfWhatTheUserCanRead() throws IOException {
        run("EAPPEND", "cart-1", "Opened");
        run("ACL", "SETUSER", "ann", "on", ">secret", "~order-*", "+@read", "+@connection");
        run("ACL", "SETUSER", "default", "resetpass", ">admin");
        open("streams");
        browser.await(".login", "Log in");
        browser.type("input[name=user]", "ann");
        browser.type("input[name=password]", "secret");

        browser.click(".login button");

        browser.await(".streams .said", "There are no streams yet that you can read");
        browser.click("a[href='#/events']");
        browser.await(".events .said", "No events yet that you can read");
    }

    @Test
    void streamWhoseKeyCannotBeLookedUp_isNotCalledEmpty() throws IOException {
        run("EAPPEND", "keyed", "Placed", "PARTITION_KEY", "0b1e4c52-9d0a-4f6e-8a53-2c1f0e9b7d41");
        run("ACL", "SETUSER", "default", "-estreams");

        open("streams/keyed");

        browser.await("main", "It may exist with another partition key");
    }

    @Test
    void groupsThatThePermissionsHide_areNotReportedAsAbsent() throws IOException {
        run("ACL", "SETUSER", "default", "resetkeys", "~[^$]*");

        open("health");

        browser.await(".coverage", "any streams that you may not read");
    }

    @Test
    void groupThatIsFarBehind_isAProblem() throws IOException {
        run("EFEED", "GROUP", "billing", "w", "COUNT", "1");
        server.append(/* events= */ 12_000, /* streams= */ 10);

        open("health");

        browser.await(".notes", "The group is 12,000 events behind");
    }

    /** These states are hard to produce, so the test adds their fields to a real INFO reply. */
    @Test
    void conflictsBlockedCopiesAndLag_areProblems() {
        open("streams");

        String problems =
                browser.evaluate(
                        """
                        (async () => {
                            const {Connection} = await import('/console/connection.js');
                            const {readInfo} = await import('/console/info.js');
                            const {serverProblems} = await import('/console/problems.js');
                            const fields = await readInfo(await Connection.open(null), 'everything');
                            fields.set('cluster_conflict_7', 'first_sequence=1,end_sequence=2');
                            fields.set('cluster_copy_state', 'disk_full');
                            fields.set('cluster_copy_reason', 'the disk is full');
                            fields.set('cluster_node_1', 'state=up,lag=10000');
                            fields.set('cluster_node_2', 'state=up,lag=10001');
                            fields.set('index_merges_lag', '1');
                            return serverProblems(fields).map(({sentence}) => sentence).join('|');
                        })()
                        """);

        assertThat(problems)
                .contains(
                        "The replicas of partition 7 conflict.",
                        "This node cannot copy its partitions: the disk is full",
                        "Node 2 is 10,001 log entries behind.",
                        "Index merges are falling behind")
                .doesNotContain("Node 1");
    }

    @Test
    void unansweredChange_mayHaveBeenApplied() {
        open("streams");

        String messages =
                browser.evaluate(
                        """
                        (async () => {
                            const {Connection} = await import('/console/connection.js');
                            const {explain} = await import('/console/errors.js');
                            const connection = await Connection.open(null);
                            const replies = [connection.call('ETRIM', 's', 'ALL'), connection.call('ESVER', 's')];
                            connection.close();
                            return (await Promise.all(replies.map(reply => reply.catch(explain)))).join('|');
                        })()
                        """);

        assertThat(messages)
                .isEqualTo(
                        "The server is not reachable. The command may have been applied.|The server"
                                + " is not reachable.");
    }
}
