/**
 * Delivers events to one member of a consumer group. It tracks in memory which events are
 * unacknowledged, and mixes the retries of failed streams with new events. Start with {@link
 * AbstractGroupMember}, the base class of subscribing and polling members, then {@link
 * InFlightTracker}.
 */
@NullMarked
package io.sierra.consumers.groups.delivery;

import org.jspecify.annotations.NullMarked;
