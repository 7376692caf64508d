/**
 * The file handling of a <i>clone</i>, in which an empty cluster node copies all segment and index
 * files of a running node, the <i>donor</i>. Start with {@link BucketFileLister}, which takes a
 * crash-consistent listing on the donor. The receiver collects the files in a {@link
 * CloneStagingDirectory}, and {@link CloneInstaller} makes them its store. The cluster module
 * transfers the data; see docs/internals/replication.md#cloning.
 */
@NullMarked
package io.sierra.storage.clone;

import org.jspecify.annotations.NullMarked;
