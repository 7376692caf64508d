/**
 * Supports the client's serialization of events, metadata and snapshots. Besides the metadata
 * format, it has reflection-based checks that detect changed classes, fields lost in a round trip,
 * and objects modified in place. Start with {@link MetadataJsonCodec} for the format, and {@code
 * ClassReflectionInfo} for the checks.
 */
@NullMarked
package io.sierra.client.internal.codec;

import org.jspecify.annotations.NullMarked;
