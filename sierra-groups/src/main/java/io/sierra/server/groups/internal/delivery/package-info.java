/**
 * Delivery to one member of a consumer group: which events are in flight, and which failed events
 * to retry next. Start with {@link TrackedMember}, the base class of subscribers and pollers.
 */
@NullMarked
package io.sierra.server.groups.internal.delivery;

import org.jspecify.annotations.NullMarked;
