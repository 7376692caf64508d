/**
 * Tests that the current version continues with the data of every release. {@code
 * ReleaseArchiveWriter} runs a release once and saves what it has stored as an archive in the test
 * resources. {@code ReleaseArchiveTest} starts the current version on each archive.
 */
@NullMarked
package io.sierra.releases;

import org.jspecify.annotations.NullMarked;
