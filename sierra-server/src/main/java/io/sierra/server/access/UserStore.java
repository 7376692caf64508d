package io.sierra.server.access;

import java.io.IOException;
import java.util.List;

/** Persistent storage for users. Every method may block on the disk or on other nodes. */
interface UserStore extends AutoCloseable {
    /**
     * Applies ACL rules to a user, and creates the user if necessary.
     *
     * @throws RuleException if a rule is invalid or the storage is unavailable; nothing has changed
     */
    void change(String name, List<byte[]> rules) throws RuleException;

    /** Deletes a user, or throws without a change; returns true if the user existed. */
    boolean delete(String name) throws RuleException;

    /** Writes the ACL file. */
    void save() throws RuleException, IOException;

    /** Reloads the ACL file. If the file is invalid, the users stay unchanged. */
    void load() throws RuleException, IOException;

    @Override
    void close();
}
