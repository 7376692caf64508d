/**
 * Small utilities that all implementation packages of the Java client share: exception causes,
 * UTF-8 conversion and a concurrency annotation. The subpackages implement the classes of {@code
 * io.sierra.client}; start with {@code io.sierra.client.internal.connection}.
 */
@NullMarked
package io.sierra.client.internal;

import org.jspecify.annotations.NullMarked;
