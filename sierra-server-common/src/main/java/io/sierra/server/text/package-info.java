/** Parsers for user input: numbers, timestamps, UUIDs, glob patterns, JSON and misspelt words. */
@NullMarked
package io.sierra.server.text;

import org.jspecify.annotations.NullMarked;
