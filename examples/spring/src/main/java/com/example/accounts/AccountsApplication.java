package com.example.accounts;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Accounts that cannot be overdrawn, with a table of their balances and a bonus for savers. */
@SpringBootApplication
public class AccountsApplication {
    public static void main(String[] arguments) {
        SpringApplication.run(AccountsApplication.class, arguments);
    }
}
