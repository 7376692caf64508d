/**
 * The server's HTTP port for operators: health checks, Prometheus metrics and the web console. Its
 * HTTP requests change no data; the console sends its commands as an ordinary client, over a
 * WebSocket. Start with {@link AdminListener}.
 */
@NullMarked
package io.sierra.server.admin;

import org.jspecify.annotations.NullMarked;
