/**
 * Consumes a stream as a member of a consumer group ({@code XREADGROUP}). Start with {@link
 * io.sierra.client.internal.group.GroupConsumer}.
 */
@NullMarked
package io.sierra.client.internal.group;

import org.jspecify.annotations.NullMarked;
