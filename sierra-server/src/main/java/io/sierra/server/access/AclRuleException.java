package io.sierra.server.access;

/**
 * Thrown if an ACL rule is invalid, or if a user cannot be changed. The message is meant for the
 * client.
 */
public final class AclRuleException extends Exception {
    AclRuleException(String message) {
        super(message);
    }
}
