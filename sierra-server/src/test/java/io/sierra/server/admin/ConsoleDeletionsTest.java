package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that open pages drop what another client erases or deletes. */
@SystemTest
final class ConsoleDeletionsTest extends ConsoleBrowserFixture {
    @BeforeEach
    void appendEvents() throws IOException {
        run("EAPPEND", "order-1", "Named", "{\"name\":\"Ann\"}");
        run("EAPPEND", "order-1", "Named", "{\"name\":\"Bob\"}");
        run("EAPPEND", "order-12", "Named", "{\"name\":\"Cleo\"}");
    }

    @Test
    void events_dropErasedAndTrimmedContent_evenWhilePaused() throws IOException {
        open("events?names=Named");
        browser.await(".events .said", "3 events, updating live");
        run("EAPPEND", "order-1", "Named", "Dora");
        browser.await(".events .rows", "Dora");
        browser.click(".events [aria-pressed]");
        run("EAPPEND", "order-1", "Named", "Emil");

        run("EERASE", "order-1", "1", "+");

        browser.await(".events .row.erased", "erased");
        assertThat(browser.textOf("main")).contains("Ann", "Cleo").doesNotContain("Bob", "Dora");
        browser.click(".events [aria-pressed]");
        browser.await(".events .said", "updating live");

        run("ETRIM", "order-1", "ALL");

        browser.await(".events .said", "1 event, updating live");
        assertThat(browser.textOf("main")).contains("Cleo").doesNotContain("Ann", "Emil");
    }

    @Test
    void events_thatWereReadAhead_areErasedBeforeTheyAreShown() throws IOException {
        server.append(1000, 1);
        open("events?prefix=user-");
        browser.await(".events .said", "scroll for more, updating live");

        run("EERASE", "user-0000", "-", "+");

        browser.await(".events .row.erased", "erased");
        String scrollToTheEnd =
                """
                (async () => {
                    const list = document.querySelector('.events .virtual');
                    let text = '';
                    while (!document.querySelector('.events .said').innerText.startsWith('1,000 events')) {
                        list.scrollTop = list.scrollHeight;
                        await new Promise(requestAnimationFrame);
                        text += list.innerText;
                    }
                    return text;
                })()
                """;
        assertThat(browser.evaluate(scrollToTheEnd)).contains("erased").doesNotContain("n: ");
    }

    @Test
    void timelineAndOpenEvent_dropErasedAndTrimmedContent() throws IOException {
        open("streams");
        browser.click("a.row[href*='order-1?']");
        browser.click(".timeline a.row");
        browser.await(".event .changes, .event .tree", "Bob");

        run("EERASE", "order-1", "1", "1");

        browser.await(".event", "The payload and metadata have been erased.");
        browser.await(".timeline .row.erased", "erased");
        assertThat(browser.textOf("main")).contains("Ann").doesNotContain("Bob");

        run("ETRIM", "order-1", "KEEP", "0");

        browser.await(".timeline .said", "This stream has no events.");
        browser.await(".event .problem", "The event was deleted");
        assertThat(browser.textOf("main")).doesNotContain("Ann");
    }

    @Test
    void groupPage_dropsTheReasonsOfErasedAndDeletedStreams() throws IOException {
        run("EAPPEND", "order-2", "Named", "Dora");
        client.call("HELLO", "3");
        parkAllStreams();
        open("consumers?group=billing");
        browser.await(".reasons", "address-of-order-1!");

        run("EERASE", "order-1", "1", "1");
        browser.await(".reasons", "The reason is erased");
        assertThat(browser.textOf("main"))
                .contains("address-of-order-12!")
                .doesNotContain("address-of-order-1!");

        run("ETRIM", "order-12", "ALL", "FORCE");
        browser.await(".reasons details:first-child summary", "2 parked");
        assertThat(browser.textOf("main"))
                .contains("address-of-order-2!")
                .doesNotContain("address-of-order-12!");
    }

    @Test
    void openEvent_dropsItsReason_ifAnotherEventOfTheStreamIsErased() throws IOException {
        client.call("HELLO", "3");
        parkAllStreams();
        open("streams/order-1?event=0");
        browser.await(".event .set-aside", "address-of-order-1!");

        run("EERASE", "order-1", "1", "1");

        browser.await(".event .set-aside", "The reason is erased");
    }

    private void parkAllStreams() throws IOException {
        String poll = "EFEED GROUP billing w STREAMPREFIX order-";
        RespReply page = RespReply.parse(client.call(poll.split(" ")));
        StringBuilder request = new StringBuilder(poll + " ACK " + page.get("token").text());
        for (RespReply event : page.events()) {
            if (event.get("stream_version").number() == 0) {
                request.append(
                        " REJECT %d %d address-of-%s! PARK"
                                .formatted(
                                        event.get("partition_id").number(),
                                        event.get("partition_sequence").number(),
                                        event.get("stream_id").text()));
            }
        }
        run(request.toString().split(" "));
    }

    @Test
    void tombstonesOfPoliciesAndDeletedStreams_removeOnlyTheirEvents() {
        open("streams");
        String remaining =
                """
                (async () => {
                    const {Tombstones} = await import('/console/tombstones.js');
                    const tombstones = new Tombstones();
                    tombstones.add({event_name: 'PrefixExpired', partition_id: 0, prefix: 'log-',
                            except: ['log-keep*', 'log-7'], first_sequence: 0, last_sequence: 3});
                    tombstones.add({event_name: 'StreamTrimmed', stream: 'cart', partition_key: 'k',
                            last_version: 0, snapshots_end: 7});
                    const events = ['log-1', 'log-keep-1', 'log-7', 'log-70', 'log-2', 'cart', 'cart~', 'cart~']
                            .map((id, sequence) => ({stream_id: id, stream_version: 0, partition_key: 'k',
                                    partition_id: 0, partition_sequence: sequence}));
                    return tombstones.apply(events).map((event) => event.stream_id).join();
                })()
                """;

        assertThat(browser.evaluate(remaining)).isEqualTo("log-keep-1,log-7,log-2,cart~");
    }

    @Test
    void userWhoCannotReadTombstones_isToldThatPagesMayBeOutdated() throws IOException {
        run(
                "ACL",
                "SETUSER",
                "default",
                "resetkeys",
                "~order-*",
                "-@all",
                "+@read",
                "+@connection");

        open("events");

        browser.await(".events .said", "3 events, updating live");
        assertThat(browser.textOf(".events .gap"))
                .contains("erased or deleted after", "ACL SETUSER default %R~$erased");

        open("streams/order-1?event=0");

        browser.await(".event .tree", "Ann");
        browser.await(".timeline .gap", "may still be shown");
        assertThat(browser.textOf("main")).doesNotContain("NOPERM");

        open("streams/user-1");

        browser.await(".timeline .said", "ACL SETUSER default %R~user-1");
        assertThat(browser.textOf("main")).doesNotContain("NOPERM");
    }

    @Test
    void eraseAndTrimDialogs_sayWhatIsRemovedWhen() {
        open("streams/order-1");
        browser.click(".timeline .erase");

        browser.await("dialog", "Data files keep the data until compaction");
        assertThat(browser.textOf("dialog"))
                .contains("As soon as you confirm", "backups, exports", "are never erased")
                .doesNotContain("cannot be recovered");

        browser.click("dialog button[type=button]");
        browser.click(".timeline .trim");

        browser.await("dialog", "Data files keep them until compaction");
        assertThat(browser.textOf("dialog")).contains("backups and exports");
    }
}
