/**
 * The simulation of a consumer group on several nodes. Workers send RESP commands to the real
 * server code, which runs on a simulated replicated log. Start with {@link GroupSimulation}.
 */
@NullMarked
package io.sierra.client.test.groups;

import org.jspecify.annotations.NullMarked;
