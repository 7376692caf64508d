package com.example.accounts;

import com.example.accounts.AccountEvent.BonusGranted;
import com.example.accounts.AccountEvent.Deposited;
import com.example.accounts.AccountEvent.Withdrawn;

/** The state of an account aggregate. */
record Account(long cents, boolean hasBonus) {
    static final String PREFIX = "account-";

    /** Returns the amount by which an event changes the balance. */
    static long change(AccountEvent event) {
        if (event instanceof Deposited deposited) {
            return deposited.cents();
        }
        return event instanceof Withdrawn withdrawn
                ? -withdrawn.cents()
                : ((BonusGranted) event).cents();
    }
}
