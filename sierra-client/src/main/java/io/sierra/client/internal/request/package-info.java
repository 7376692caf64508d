/**
 * Translates the client's appends, reads, erasures and trims into server commands, and decodes the
 * replies. Start with {@link AppendRequest}.
 */
@NullMarked
package io.sierra.client.internal.request;

import org.jspecify.annotations.NullMarked;
