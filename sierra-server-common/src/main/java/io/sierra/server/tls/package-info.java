/**
 * TLS for connections between clients and the server: loads certificates, private keys and
 * certificate authorities from PEM or PKCS#12 files. Start with {@link TlsContext}, the server
 * side, which reloads changed files. {@link ClientTls} is the side of the command-line tools.
 */
@NullMarked
package io.sierra.server.tls;

import org.jspecify.annotations.NullMarked;
