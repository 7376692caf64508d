/**
 * Helpers for serializing events and metadata and for detecting schema changes. {@link
 * io.sierra.client.internal.codec.MetadataJsonCodec} defines the format of metadata.
 */
@NullMarked
package io.sierra.client.internal.codec;

import org.jspecify.annotations.NullMarked;
