/** Implementation classes of backups. They are not public API and may change in any release. */
@NullMarked
package io.sierra.storage.backup.internal;

import org.jspecify.annotations.NullMarked;
