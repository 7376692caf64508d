package io.sierra.server.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests what restricted users may change and see with {@code ERETAIN}. */
@IntegrationTest
class RetentionPermissionsTest extends AbstractSingleNodeTest {
    private static final List<String> DELETING =
            List.of("DAYS 1", "IDLE 1", "EVENTS 1", "ASKED", "REMOVE");

    private void logInWith(String permissions) {
        calls.ok("AUTH default any");
        calls.ok("ACL SETUSER team reset on nopass " + permissions);
        calls.ok("AUTH team any");
    }

    private List<String> listedPatterns() {
        return calls.ok("ERETAIN").elements().stream().map(p -> p.get("pattern").text()).toList();
    }

    @Test
    void policyThatCanDelete_requiresEtrimPermission() {
        calls.ok("ERETAIN t-* DAYS 30");
        logInWith("~* +@all -etrim");

        for (String change : DELETING) {
            assertThat(calls.error("ERETAIN t-* " + change)).startsWith("NOPERM").contains("etrim");
            assertThat(calls.error("ERETAIN t-* " + change + " DRYRUN")).startsWith("NOPERM");
        }
        calls.ok("ERETAIN t-* FOREVER");
    }

    @Test
    void patternWiderThanUsersStreams_errorNamesMissingPermission() {
        logInWith("~客户* +@all");

        assertThat(calls.error("ERETAIN 客* DAYS 1 DRYRUN"))
                .isEqualTo(
                        "NOPERM No permissions to access a key: ERETAIN needs permission to append"
                                + " to every stream that matches 客* (ACL rule ~客*)");
    }

    @Test
    void policyThatCanDelete_requiresPermissionOnSnapshotStream() {
        logInWith("~t-1 +eretain +etrim");
        calls.ok("ERETAIN t-1 FOREVER");
        for (String change : DELETING) {
            assertThat(calls.error("ERETAIN t-1 " + change)).startsWith("NOPERM").endsWith("t-1~");
        }

        logInWith("~t-1 ~t-1~ +eretain +etrim");
        DELETING.forEach(change -> calls.ok("ERETAIN t-1 " + change));
    }

    @Test
    void clockConfirmation_requiresEtrimAndWriteAccessToAllStreams() {
        String confirmation = "ERETAIN CLOCK " + clock.millis();
        for (String permissions : List.of("~* +eretain", "%R~* ~t-* +eretain +etrim")) {
            logInWith(permissions);
            assertThat(calls.error(confirmation)).startsWith("NOPERM");
        }

        logInWith("%W~* +eretain +etrim");
        calls.ok(confirmation);
    }

    @Test
    void list_showsOnlyPoliciesOfReadableStreams() {
        calls.ok("EAPPEND hr-miller Decided TIMESTAMP 1000");
        calls.ok("EAPPEND secret Decided TIMESTAMP 1000");
        calls.ok("EAPPEND shop-1 Paid TIMESTAMP 2000");
        calls.ok("EAPPEND news-public Posted TIMESTAMP 3000");
        for (String pattern : List.of("hr-*", "hr-miller", "news-*", "s*", "shop-2", "shop-a*")) {
            calls.ok("ERETAIN " + pattern + " FOREVER");
        }

        logInWith("%R~shop-* %W~hr-* +eretain");
        assertThat(listedPatterns()).containsExactly("s*", "shop-2", "shop-a*");
        List<RespReply> policies = calls.ok("ERETAIN").elements();
        assertThat(policies.getFirst().get("oldest").number()).isEqualTo(2000);
        assertThat(policies.getFirst().get("gone").isNull()).isTrue();
        assertThat(policies.getLast().get("gone").number()).isZero();

        logInWith("%R~*-public +eretain");
        assertThat(listedPatterns()).containsExactly("news-*");
    }

    @Test
    void dryRun_isIncomplete_ifThePolicyCanDeleteFromHiddenStreams() throws Exception {
        calls.append("hr-miller", 5);
        logInWith("%W~* %R~shop-* +eretain +etrim");
        calls.ok("HELLO 3");

        assertThat(calls.ok("ERETAIN hr-* EVENTS 1 DRYRUN").get("complete").bool()).isFalse();
        assertThat(calls.ok("ERETAIN shop-* EVENTS 1 DRYRUN").get("complete").bool()).isTrue();
        assertThat(calls.error("ERETAIN * EVENTS 1")).contains("at least 0 events");
    }

    @Test
    void dryRunAndErrors_excludeHiddenStreams() throws Exception {
        calls.append("hr-miller", 5);
        calls.append("shop-1", 2);
        calls.ok("ERETAIN hr-jones FOREVER");
        logInWith("%W~* %R~shop-* +eretain +etrim");

        assertThat(calls.error("ERETAIN * DAYS 1")).contains(" 2 events of 1 stream ");
        RespReply all = calls.ok("ERETAIN * DAYS 1 DRYRUN");
        assertThat(all.get("matched").number()).isEqualTo(1);
        assertThat(all.get("sample").elements())
                .extracting(RespReply::text)
                .containsExactly("shop-1");
        assertThat(calls.ok("ERETAIN hr-miller DAYS 1 DRYRUN"))
                .isEqualTo(calls.ok("ERETAIN hr-nobody DAYS 1 DRYRUN"));
        assertThat(calls.error("ERETAIN hr-jones REMOVE DRYRUN")).startsWith("NOTFOUND");
    }
}
