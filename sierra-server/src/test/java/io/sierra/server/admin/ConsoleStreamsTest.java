package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that the Streams view is current or labelled, and that its redirects allow Back. */
@SystemTest
final class ConsoleStreamsTest extends ConsoleBrowserFixture {
    private static final String EVENT_ID = "0198c0de-0000-7000-8000-00000000beef";
    private static final String LIST = ".streams .rows";

    @Test
    void smallList_showsNewStreamsAndCounts_andTheTimelineReportsNewEvents() throws IOException {
        run("EAPPEND", "shop/1", "First");
        open("streams/shop/1");
        browser.await(".timeline .said", "1 event");

        run("EAPPEND", "shop/1", "Second");
        run("EAPPEND", "shop/2", "First");

        browser.await(LIST, "shop/2");
        browser.await(LIST, "2 events");
        browser.await(".timeline .newer", "The stream has newer events.");
        browser.click(".timeline .newer button");
        browser.await(".timeline .rows", "Second");
    }

    @Test
    void largeList_statesItsTime_andIsReadAgainByAClickOnStreams() throws IOException {
        server.append(2000, 2000);
        open("streams");
        browser.await(".streams .as-of", "As of ");
        run("EAPPEND", "account-1", "Opened");

        browser.click("#views a[href='#/streams']");

        browser.await(LIST, "account-1");
    }

    @Test
    void back_afterPastingAnEventId_returnsToTheList() throws IOException {
        run("EAPPEND", "order-1", "Found", "EVENT_ID", EVENT_ID);
        open("streams");
        browser.await(LIST, "order-1");
        browser.type("input[type=search]", EVENT_ID);
        browser.await(".event h2", "Found");

        browser.evaluate("history.back()");

        browser.await(".streams[data-level=list] .rows", "order-1");
        assertThat(browser.evaluate("location.hash")).isEqualTo("#/streams");
        assertThat(browser.evaluate("document.querySelector('input[type=search]').value"))
                .isEmpty();
    }

    @Test
    void back_afterALinkThatSearchesForAnEventId_returnsToThePreviousPage() throws IOException {
        run("EAPPEND", "order-1", "Found", "EVENT_ID", EVENT_ID);
        open("events");
        browser.await("h1", "Events");
        browser.evaluate("location.hash = '#/streams?prefix=" + EVENT_ID + "'");
        browser.await(".event h2", "Found");

        browser.evaluate("history.back()");

        browser.await("h1", "Events");
    }

    @Test
    void largeTransaction_isLabelledAsIncomplete() throws IOException {
        List<String> append = new ArrayList<>(List.of("EMAPPEND", EVENT_ID));
        for (int i = 0; i < 100; i++) {
            append.addAll(List.of("batch", "Added"));
        }
        run(append.toArray(String[]::new));

        open("streams/batch?event=0&key=" + EVENT_ID);

        browser.await(".event", "Transaction of at least 65 events");
    }
}
