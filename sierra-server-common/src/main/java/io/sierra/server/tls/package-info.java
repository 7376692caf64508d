/**
 * TLS between server and client: loading certificates, keys and CAs. Start at {@link
 * io.sierra.server.tls.TlsContext}.
 */
@NullMarked
package io.sierra.server.tls;

import org.jspecify.annotations.NullMarked;
