/**
 * Runs JDBC transactions against the application's database and classifies their failures. Start
 * with {@link io.sierra.client.internal.sql.SqlDatabase}.
 */
@NullMarked
package io.sierra.client.internal.sql;

import org.jspecify.annotations.NullMarked;
