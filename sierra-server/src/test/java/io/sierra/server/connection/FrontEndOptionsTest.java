package io.sierra.server.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.connection.FrontEndOptions.Limits;
import io.sierra.server.connection.FrontEndOptions.Reading;
import io.sierra.server.connection.FrontEndOptions.SlowLogOptions;
import io.sierra.server.resp.RespLimits;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class FrontEndOptionsTest {
    @Test
    void valuesOneByOne_asEarlierReleasesTookThem_findTheirGroups() {
        FrontEndOptions options =
                new FrontEndOptions(
                        new InetSocketAddress(0),
                        1,
                        DefaultProtocol.AUTO,
                        false,
                        RespLimits.DEFAULT,
                        2,
                        3,
                        4,
                        6,
                        5,
                        7,
                        8,
                        9,
                        10,
                        11,
                        "größe",
                        Set.of(),
                        12,
                        13,
                        14);

        assertThat(options.limits()).isEqualTo(new Limits(2, 3, 4, 6, 5, 7));
        assertThat(options.reading()).isEqualTo(new Reading(8, 9, 10, 11));
        assertThat(options.slowLog()).isEqualTo(new SlowLogOptions(13, 14));
        assertThat(List.of(options.maxInFlight(), options.pageBytes(), options.slowLogLength()))
                .containsExactly(3, 10, 14);
        assertThat(options.keepaliveSeconds()).isEqualTo(12);
        assertThat(options.memberTimeoutMillis()).isEqualTo(45_000);
    }
}
