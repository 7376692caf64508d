/**
 * Continuous backup, which provides point-in-time recovery. It appends the new events of a running
 * store to the backup target as <i>deltas</i>, periodically <i>folds</i> the deltas into a new full
 * backup (a <i>base</i>), and prunes old bases. Start with {@link ContinuousBackup}.
 */
@NullMarked
package io.sierra.backup.continuous;

import org.jspecify.annotations.NullMarked;
