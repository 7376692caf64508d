/**
 * Authentication and authorization with Redis-style ACLs, which grant users access to commands,
 * streams and channels. A user can neither name nor discover a stream without permission. Users are
 * kept in an ACL file, or in the system stream {@code $users}, which all nodes share. Start with
 * {@link AccessControl}, then {@link User}.
 */
@NullMarked
package io.sierra.server.access;

import org.jspecify.annotations.NullMarked;
