/** Implementation classes. They are not public API and may change in any release. */
@NullMarked
package io.sierra.cluster.partition.internal;

import org.jspecify.annotations.NullMarked;
