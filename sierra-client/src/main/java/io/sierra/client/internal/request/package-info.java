/**
 * Encodes appends, reads, erasures and trims, and decodes their replies. Start with {@link
 * io.sierra.client.internal.request.AppendRequest}.
 */
@NullMarked
package io.sierra.client.internal.request;

import org.jspecify.annotations.NullMarked;
