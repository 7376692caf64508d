/** Generates the reference pages of the manual and checks that the committed pages are current. */
@NullMarked
package io.sierra.server.docs;

import org.jspecify.annotations.NullMarked;
