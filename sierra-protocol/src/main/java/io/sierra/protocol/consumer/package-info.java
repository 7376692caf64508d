/**
 * The formats in which consumers keep their positions and filters, which the server, the Java
 * client and the tools must all interpret alike. Users store these values, so the formats must stay
 * stable. Start with {@link FeedToken}.
 */
@NullMarked
package io.sierra.protocol.consumer;

import org.jspecify.annotations.NullMarked;
