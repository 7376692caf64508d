package com.example.accounts;

import com.example.accounts.AccountCommand.GrantBonus;
import com.example.accounts.AccountEvent.Deposited;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandId;
import io.sierra.client.Metadata;
import io.sierra.client.Recorded;
import io.sierra.spring.Reaction;
import org.springframework.stereotype.Component;

@Component
class SaversBonus {
    private final CommandHandler<AccountCommand, Account, AccountEvent> accounts;

    SaversBonus(CommandHandler<AccountCommand, Account, AccountEvent> accounts) {
        this.accounts = accounts;
    }

    @Reaction(name = "bonus", streams = Account.PREFIX)
    void on(Recorded<Deposited> stored) {
        if (stored.event().cents() >= 10_000) {
            CommandId id = CommandId.causedBy("bonus", stored);
            accounts.handle(stored.stream(), new GrantBonus(), id, Metadata.causedBy(stored));
        }
    }
}
