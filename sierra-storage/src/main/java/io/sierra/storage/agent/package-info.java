/** The bucket threads and their mailboxes. Start with {@link BucketAgent}, the group commit. */
@NullMarked
package io.sierra.storage.agent;

import org.jspecify.annotations.NullMarked;
