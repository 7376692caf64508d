/**
 * Tests the wire protocol through a socket, often byte for byte. Start with {@code
 * WireContractTest}.
 */
@NullMarked
package io.sierra.server.contract;

import org.jspecify.annotations.NullMarked;
