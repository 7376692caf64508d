package com.example.accounts;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.SierraClient;
import io.sierra.client.test.TestStore;
import io.sierra.spring.Processors;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.context.annotation.Bean;
import org.springframework.http.MediaType;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.test.web.servlet.assertj.MvcTestResult;

@SpringBootTest
@AutoConfigureMockMvc
class AccountsApplicationTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Autowired MockMvcTester web;
    @Autowired Processors processors;

    @TestConfiguration
    static class InMemory {
        @Bean
        SierraClient store() {
            return TestStore.open();
        }
    }

    @Test
    void largeDeposit_getsABonus() {
        put("/accounts/größe/deposits/1", 10_000);
        assertThat(processors.awaitPast("bonus", "account-größe", TIMEOUT)).isTrue();
        assertThat(processors.awaitPast("balances", "account-größe", TIMEOUT)).isTrue();
        assertThat(web.get().uri("/accounts/größe")).hasBodyTextEqualTo("{\"cents\":10500}");
    }

    @Test
    void retriedRequest_isAppliedOnce() {
        put("/accounts/客户/deposits/1", 70);
        assertThat(put("/accounts/客户/deposits/1", 70)).hasBodyTextEqualTo("{\"cents\":70}");
        assertThat(put("/accounts/客户/withdrawals/1", 71)).hasStatus(400);
    }

    private MvcTestResult put(String path, long cents) {
        return web.put()
                .uri(path)
                .contentType(MediaType.APPLICATION_JSON)
                .content("{\"cents\":" + cents + "}")
                .exchange();
    }
}
