/**
 * Implementation classes of the parent package. They are not public API and may change in any
 * release.
 */
@NullMarked
package io.sierra.server.config.internal;

import org.jspecify.annotations.NullMarked;
