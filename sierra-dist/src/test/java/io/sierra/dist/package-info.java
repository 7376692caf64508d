/**
 * Tests the tarball and the Debian package as installed, and the release and JDK scripts. Start
 * with {@code TarballTest}.
 */
@NullMarked
package io.sierra.dist;

import org.jspecify.annotations.NullMarked;
