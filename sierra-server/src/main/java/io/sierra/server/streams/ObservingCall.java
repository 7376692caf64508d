package io.sierra.server.streams;

/** A call for monitoring, which loads groups only into unused memory and otherwise fails. */
interface ObservingCall extends GroupCall {}
