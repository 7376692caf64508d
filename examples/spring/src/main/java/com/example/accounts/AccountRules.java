package com.example.accounts;

import com.example.accounts.AccountCommand.Deposit;
import com.example.accounts.AccountCommand.GrantBonus;
import com.example.accounts.AccountCommand.Withdraw;
import com.example.accounts.AccountEvent.BonusGranted;
import com.example.accounts.AccountEvent.Deposited;
import com.example.accounts.AccountEvent.Withdrawn;
import io.sierra.client.Decider;
import java.util.List;
import org.springframework.stereotype.Component;

@Component
class AccountRules implements Decider<AccountCommand, Account, AccountEvent> {
    private static final long BONUS_CENTS = 500;
    private static final long MAX_CENTS = 100_000_000;

    /** Thrown for a command that the business rules do not allow. */
    static class RejectedException extends RuntimeException {
        RejectedException(String reason) {
            super(reason);
        }
    }

    @Override
    public Account initial() {
        return new Account(0, false);
    }

    @Override
    public List<AccountEvent> decide(Account account, AccountCommand command) {
        if (command instanceof Deposit deposit) {
            return List.of(new Deposited(upTo(MAX_CENTS, deposit.cents())));
        }
        if (command instanceof Withdraw withdraw) {
            return List.of(new Withdrawn(upTo(account.cents(), withdraw.cents())));
        }
        boolean isDue = command instanceof GrantBonus && !account.hasBonus();
        return isDue ? List.of(new BonusGranted(BONUS_CENTS)) : List.of();
    }

    private static long upTo(long most, long cents) {
        if (cents < 1 || cents > most) {
            throw new RejectedException(
                    "cents must be at least 1 and at most " + most + ", not " + cents);
        }
        return cents;
    }

    @Override
    public Account evolve(Account account, AccountEvent event) {
        return new Account(
                account.cents() + Account.change(event),
                account.hasBonus() || event instanceof BonusGranted);
    }
}
