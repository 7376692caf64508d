/**
 * The node API through which the server appends, reads and subscribes. Start with {@link Node}. Its
 * implementation, {@link LocalNode}, opens the store and assembles the subpackages, which never
 * refer back to that class.
 */
@NullMarked
package io.sierra.cluster;

import org.jspecify.annotations.NullMarked;
