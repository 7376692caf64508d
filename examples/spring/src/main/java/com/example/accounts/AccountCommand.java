package com.example.accounts;

sealed interface AccountCommand {
    record Deposit(long cents) implements AccountCommand {}

    record Withdraw(long cents) implements AccountCommand {}

    record GrantBonus() implements AccountCommand {}
}
