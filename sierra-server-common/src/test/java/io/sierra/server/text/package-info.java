/** Tests of the text parsers. */
@NullMarked
package io.sierra.server.text;

import org.jspecify.annotations.NullMarked;
