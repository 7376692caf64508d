/**
 * Consumer groups for {@code EPSUB}, whose members divide the partitions and keep their checkpoints
 * in the store. Start at {@link io.sierra.server.groups.Groups}.
 */
@NullMarked
package io.sierra.server.groups;

import org.jspecify.annotations.NullMarked;
