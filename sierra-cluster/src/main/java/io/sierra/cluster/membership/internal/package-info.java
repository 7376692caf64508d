/** Implementation classes. They are not public API and may change in any release. */
@NullMarked
package io.sierra.cluster.membership.internal;

import org.jspecify.annotations.NullMarked;
