package com.example.accounts;

import com.example.accounts.AccountCommand.GrantBonus;
import com.example.accounts.AccountCommand.Withdraw;
import com.example.accounts.AccountEvent.BonusGranted;
import com.example.accounts.AccountEvent.Deposited;
import com.example.accounts.AccountEvent.Withdrawn;
import io.sierra.client.EventTypes;
import io.sierra.client.Jackson3Codec;
import io.sierra.client.test.Scenario;
import org.junit.jupiter.api.Test;

/** Tests the decider alone, without Spring or a store. */
class AccountRulesTest {
    private final Scenario<AccountCommand, Account, AccountEvent> account =
            Scenario.of(new AccountRules(), EventTypes.of(AccountEvent.class, new Jackson3Codec()));

    @Test
    void accountIsNeverOverdrawn() {
        account.given(new Deposited(100)).when(new Withdraw(100)).then(new Withdrawn(100));
        account.given(new Deposited(100))
                .when(new Withdraw(101))
                .thenRejected(AccountRules.RejectedException.class, "at most 100");
    }

    @Test
    void bonusIsGrantedOnce() {
        account.given().when(new GrantBonus()).then(new BonusGranted(500));
        account.given(new BonusGranted(500)).when(new GrantBonus()).then();
    }
}
