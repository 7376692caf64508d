/** Tests of the client and of the in-memory store. */
@org.jspecify.annotations.NullMarked
package io.sierra.client.test;
