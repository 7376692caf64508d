/**
 * Text utilities that the server and the command-line tools share. They parse and validate user
 * input, such as numbers, timestamps, UUIDs, glob patterns and JSON, suggest corrections for typos,
 * and make untrusted text safe to print. The classes can be read in any order; {@link GlobPattern}
 * is an example.
 */
@NullMarked
package io.sierra.server.text;

import org.jspecify.annotations.NullMarked;
