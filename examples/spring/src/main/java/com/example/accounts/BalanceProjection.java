package com.example.accounts;

import io.sierra.client.Recorded;
import io.sierra.spring.OnRebuild;
import io.sierra.spring.Projection;
import org.springframework.stereotype.Component;

@Component
class BalanceProjection {
    private final Balances balances;

    BalanceProjection(Balances balances) {
        this.balances = balances;
    }

    @Projection(name = "balances", tables = "balance", streams = Account.PREFIX)
    void on(Recorded<AccountEvent> stored) {
        String account = stored.stream().substring(Account.PREFIX.length());
        Balance balance = balances.findById(account).orElseGet(() -> new Balance(account));
        balance.cents += Account.change(stored.event());
        balances.save(balance);
    }

    @OnRebuild("balances")
    void clear() {
        balances.deleteAll();
    }
}
