package com.example.accounts;

import org.springframework.data.repository.CrudRepository;

interface Balances extends CrudRepository<Balance, String> {}
