package io.sierra.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.sierra.client.EventTypes;
import io.sierra.client.Positions;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import org.junit.jupiter.api.Test;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.contributor.Status;

class ReadinessTest extends AbstractStarterTest {
    @Test
    void divergedConsumer_takesReadinessDown_untilItIsClosed() {
        application
                .withBean(ApplicationAvailabilityBean.class)
                .run(context -> {
                    var availability = context.getBean(ApplicationAvailability.class);
                    Subscription ahead =
                            context.getBean(SierraClient.class)
                                    .store(EventTypes.raw())
                                    .follow()
                                    .from(Positions.parse("0=17"))
                                    .start(_ -> {});
                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);

                    awaitState(availability, ReadinessState.REFUSING_TRAFFIC);
                    assertThat(context.getBean(SierraHealthIndicator.class).health().getStatus())
                            .isEqualTo(Status.DOWN);

                    ahead.close();
                    awaitState(availability, ReadinessState.ACCEPTING_TRAFFIC);
                });
    }

    private static void awaitState(ApplicationAvailability availability, ReadinessState state) {
        await().atMost(TIMEOUT).until(() -> availability.getReadinessState() == state);
    }
}
