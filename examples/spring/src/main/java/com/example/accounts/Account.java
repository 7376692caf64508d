package com.example.accounts;

import com.example.accounts.AccountEvent.BonusGranted;
import com.example.accounts.AccountEvent.Deposited;
import com.example.accounts.AccountEvent.Withdrawn;

/** What the rules know of an account. */
record Account(long cents, boolean hasBonus) {
    static final String PREFIX = "account-";

    /** The amount by which an event changes the balance. */
    static long change(AccountEvent event) {
        if (event instanceof Deposited deposited) {
            return deposited.cents();
        }
        return event instanceof Withdrawn withdrawn
                ? -withdrawn.cents()
                : ((BonusGranted) event).cents();
    }
}
