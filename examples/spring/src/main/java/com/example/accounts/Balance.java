package com.example.accounts;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** A row of the read model. */
@Entity
class Balance {
    @Id String account = "";
    long cents;

    protected Balance() {}

    Balance(String account) {
        this.account = account;
    }
}
