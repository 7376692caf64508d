/**
 * Authentication and authorization with Redis-style ACLs. Start at {@link
 * io.sierra.server.access.Access}. A {@link io.sierra.server.access.User} is an immutable set of
 * credentials and permissions, and an {@link io.sierra.server.access.Account} is a connection's
 * reference to the current version of a user. Users are kept in an ACL file or in the store.
 */
@NullMarked
package io.sierra.server.access;

import org.jspecify.annotations.NullMarked;
