/** Load generators, which {@code bench/*.sh} run against a server. Start with {@code LoadMain}. */
@NullMarked
package io.sierra.bench.load;

import org.jspecify.annotations.NullMarked;
