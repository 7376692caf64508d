/** Tests of import and export. */
@NullMarked
package io.sierra.tools.transfer;

import org.jspecify.annotations.NullMarked;
