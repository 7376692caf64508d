/**
 * The ids, events, versions and replies that the server, the client and the storage engine share.
 * The subpackages hold value types and their rules, and use neither files nor the network.
 */
@NullMarked
package io.sierra.protocol;

import org.jspecify.annotations.NullMarked;
