/**
 * Runs JDBC transactions in the application's database, where processors keep their checkpoints
 * beside their read models. It creates the client's tables, enforces timeouts, and classifies
 * failures across SQL dialects. Start with {@link SqlDatabase}.
 */
@NullMarked
package io.sierra.client.internal.sql;

import org.jspecify.annotations.NullMarked;
