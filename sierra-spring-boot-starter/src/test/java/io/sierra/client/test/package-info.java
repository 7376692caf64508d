@NullMarked
package io.sierra.client.test;

import org.jspecify.annotations.NullMarked;
