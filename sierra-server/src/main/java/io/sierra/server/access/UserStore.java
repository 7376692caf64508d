package io.sierra.server.access;

import java.io.IOException;
import java.util.List;

/** Persistent storage for users. A change may block on the disk or on other nodes. */
interface UserStore {
    String NOT_LOADED = "This node has not loaded the user accounts yet, try again";

    /** Returns true if this node's settings require a login, which the store must remember. */
    boolean requiresLogin();

    /** Returns true if the users are unknown until the {@link UserStream} is loaded. */
    boolean dependsOnUserStream();

    /**
     * Returns true if the store requires a login, but nothing gives the default user a password.
     */
    boolean isDefaultUserLocked();

    /** Updates the accounts after a change of the {@link UserStream}. */
    void refreshAccounts();

    /**
     * Applies ACL rules to a user, and creates the user if necessary.
     *
     * @throws AclRuleException if a rule is invalid or the storage is unavailable; nothing has
     *     changed
     */
    void setUser(String name, List<byte[]> rules) throws AclRuleException;

    /** Deletes a user, or throws without a change; returns true if the user existed. */
    boolean deleteUser(String name) throws AclRuleException;

    void saveUsersFile() throws AclRuleException, IOException;

    /** Reloads the ACL file. If the file is invalid, the users stay unchanged. */
    void loadUsersFile() throws AclRuleException, IOException;
}
