/**
 * Rules for how long events stay, and the background work that turns them into orders. Storage
 * carries the orders out.
 */
@NullMarked
package io.sierra.server.retention;

import org.jspecify.annotations.NullMarked;
