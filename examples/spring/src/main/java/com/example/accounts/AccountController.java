package com.example.accounts;

import com.example.accounts.AccountCommand.Deposit;
import com.example.accounts.AccountCommand.Withdraw;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandId;
import io.sierra.client.Metadata;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** The HTTP API. Callers choose an id for each payment, so they can safely retry requests. */
@RestController
@RequestMapping("/accounts/{account}")
class AccountController {
    private final CommandHandler<AccountCommand, Account, AccountEvent> accounts;
    private final Balances balances;

    record Amount(long cents) {}

    AccountController(
            CommandHandler<AccountCommand, Account, AccountEvent> accounts, Balances balances) {
        this.accounts = accounts;
        this.balances = balances;
    }

    @PutMapping("/deposits/{id}")
    Amount deposit(
            @PathVariable String account, @PathVariable String id, @RequestBody Amount amount) {
        return handle(account, new Deposit(amount.cents()), CommandId.of("deposit " + id));
    }

    @PutMapping("/withdrawals/{id}")
    Amount withdraw(
            @PathVariable String account, @PathVariable String id, @RequestBody Amount amount) {
        return handle(account, new Withdraw(amount.cents()), CommandId.of("withdrawal " + id));
    }

    private Amount handle(String account, AccountCommand command, CommandId id) {
        var outcome = accounts.handle(Account.PREFIX + account, command, id, Metadata.NONE);
        return new Amount(outcome.state().cents());
    }

    @GetMapping
    ResponseEntity<Amount> balance(@PathVariable String account) {
        return ResponseEntity.of(balances.findById(account).map(row -> new Amount(row.cents)));
    }

    @ExceptionHandler({AccountRules.RejectedException.class, IllegalArgumentException.class})
    ProblemDetail rejected(RuntimeException rejection) {
        return ProblemDetail.forStatusAndDetail(HttpStatus.BAD_REQUEST, rejection.getMessage());
    }
}
