package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests appends, consumer group actions and system streams in the console. */
@SystemTest
final class ConsoleActionsTest extends ConsoleBrowserFixture {
    private static final String STREAM = "<i>客户";
    private static final String GROUP = "<b>größe";
    private static final String STREAM_GROUPS = "[aria-label='Consumer groups (XREADGROUP)']";
    private static final String PARTITION_GROUPS = "[aria-label='Consumer groups (EFEED, EPSUB)']";

    @BeforeEach
    void createAGroup() throws IOException {
        client.callWithText("EAPPEND", STREAM, "First");
        client.callWithText("XGROUP", "CREATE", STREAM, GROUP, "$");
    }

    private static void confirmGroup() {
        assertThat(browser.textOf("dialog button.main:disabled")).endsWith(" group");
        browser.type("dialog [name=group]", GROUP);
        browser.click("dialog button.main");
    }

    @Test
    void systemStreamsAreHiddenByDefault_andPasswordHashesAreAlwaysHidden() throws IOException {
        String hash = "5e88".repeat(16);
        client.call("ACL", "SETUSER", "ann", "on", "#" + hash);
        browser.open(server.page() + "#/events");
        browser.await(".events .said", "1 event, updating live");
        client.call("ACL", "SETUSER", "bob", "on", "#" + hash);
        client.call("EAPPEND", "$ordinary", "Second");
        browser.await(".events .said", "2 events, updating live");
        assertThat(browser.textOf(".events .rows")).doesNotContain("$users", "$pending-");

        browser.click("[name=system]");
        browser.await(".events .rows", "user ann on #(hidden)");
        assertThat(browser.textOf(".events .rows")).contains("$pending-").doesNotContain(hash);
        browser.click(".events a[href*='users']");
        browser.await(".event pre", "#(hidden)");
        browser.await(".streams .said", "2 streams");
        assertThat(browser.textOf("main")).doesNotContain(hash);

        browser.open(server.page() + "#/state?stream=$users&run=1&code=(s,e)=>e.payload");
        browser.await(".state .result", "user bob on #(hidden)");
    }

    @Test
    void event_isAppendedAfterConfirmation() {
        browser.open(server.page());
        browser.await("button.append:not([hidden])", "Append");
        browser.click("button.append");
        browser.type("dialog [name=stream]", STREAM);
        browser.type("dialog [name=event]", GROUP);
        browser.type("dialog [name=payload]", "{\"größe\": \"<b>\"}");
        browser.type("dialog [name=version]", "empty");
        browser.click("dialog.append button.main");
        browser.await("dialog + dialog", GROUP + " will be appended to the stream " + STREAM);
        browser.click("dialog + dialog button.main");
        browser.await("dialog + dialog .problem", "WRONGVER");
        browser.click("dialog + dialog button[type=button]");
        browser.await("body:not(:has(dialog + dialog)) dialog", "Append an event");

        browser.type("dialog [name=version]", "0");
        browser.click("dialog.append button.main");
        browser.click("dialog + dialog button.main");

        browser.await("body:not(:has(dialog)) .event .tree", "größe: \"<b>\"");
        browser.await(".timeline .said", "2 events");
    }

    @Test
    void streamGroup_isListed_andCanBeResetAndDeleted() throws IOException {
        browser.open(server.page() + "#/health");
        browser.await("[aria-label='Consumer groups']", GROUP + ": 0 events behind");

        browser.open(server.page() + "#/consumers");
        browser.await(STREAM_GROUPS, GROUP + "\t0\t");
        browser.click(STREAM_GROUPS + " .reset");
        confirmGroup();
        browser.await("body:not(:has(dialog)) " + STREAM_GROUPS, GROUP + "\t1\t");

        browser.click(STREAM_GROUPS + " .delete");
        confirmGroup();
        browser.await("body:not(:has(dialog)) h1", "Consumers");
        assertThat(client.callWithText("XINFO", "GROUPS", STREAM)).isEqualTo("*0\r\n");
    }

    @Test
    void partitionGroup_canBeReset_andDeletedOnceItHasNoMembers() throws IOException {
        try (RespClient member = server.client()) {
            member.call("HELLO", "3");
            member.callWithText("EPSUB", "*", "WITH", "GROUP", GROUP);
            browser.open(server.page() + "#/consumers");
            browser.await(PARTITION_GROUPS, "unnamed");
            browser.click(PARTITION_GROUPS + " .reset");
            confirmGroup();
            while (!member.readFrame().contains("First")) {}
            browser.await("body:not(:has(dialog)) h1", "Consumers");

            browser.click(PARTITION_GROUPS + " .delete");
            confirmGroup();
            browser.await("dialog .problem", "member");
        }
        browser.await(PARTITION_GROUPS, "The group has no members.");
        browser.click("dialog button.main");
        browser.await("body:not(:has(dialog)) h1", "Consumers");
        assertThat(client.call("ESUBS", "GROUPS")).isEqualTo("*0\r\n");
    }

    @Test
    void userWithoutPermission_isOfferedNoActions() throws IOException {
        client.call("ACL", "SETUSER", "default", "-@write", "-egroup");
        browser.open(server.page() + "#/consumers");
        browser.await(STREAM_GROUPS, GROUP);
        assertThat(browser.textOf(".reset, .delete")).isEmpty();

        browser.open(server.page());
        browser.await(".streams .said", "1 stream");
        assertThat(browser.textOf("button.append:not([hidden])")).isEmpty();
    }
}
