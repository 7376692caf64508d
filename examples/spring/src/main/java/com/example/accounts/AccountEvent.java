package com.example.accounts;

import io.sierra.client.EventName;

sealed interface AccountEvent {
    @EventName("MoneyDeposited")
    record Deposited(long cents) implements AccountEvent {}

    @EventName("MoneyWithdrawn")
    record Withdrawn(long cents) implements AccountEvent {}

    @EventName("BonusGranted")
    record BonusGranted(long cents) implements AccountEvent {}
}
