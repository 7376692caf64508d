/** Tests the wire protocol through a socket. Start with {@code WireContractTest}. */
@NullMarked
package io.sierra.server.contract;

import org.jspecify.annotations.NullMarked;
