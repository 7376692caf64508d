/**
 * The conformance driver of the Java client. clients/conformance/README.md lists the operations.
 */
@NullMarked
package io.sierra.conformance;

import org.jspecify.annotations.NullMarked;
