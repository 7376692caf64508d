package io.sierra.consumers.streamgroups;

/**
 * A {@link GroupCall} that only inspects consumer groups, for monitoring. It fails instead of
 * evicting other groups from memory to load its own.
 */
interface MonitoringCall extends GroupCall {}
