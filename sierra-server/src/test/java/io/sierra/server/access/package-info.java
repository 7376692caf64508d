/** Unit tests of users and permissions, without a server. */
@NullMarked
package io.sierra.server.access;

import org.jspecify.annotations.NullMarked;
