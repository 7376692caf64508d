/**
 * Access to the place where backups are stored, which is a directory or an object store such as S3:
 * file transfer, locking and checksums. Start with {@link ObjectStore}, the storage interface.
 * {@link ObjectStoreDevice} presents it as a file system to the rest of the backup code.
 */
@NullMarked
package io.sierra.backup.targets;

import org.jspecify.annotations.NullMarked;
