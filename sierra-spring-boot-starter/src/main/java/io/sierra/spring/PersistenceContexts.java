package io.sierra.spring;

import jakarta.persistence.EntityManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Access to the JPA persistence contexts of the current transaction, if JPA is present. */
final class PersistenceContexts {
    private static final boolean HAS_JPA =
            isPresent("org.springframework.orm.jpa.EntityManagerHolder")
                    && isPresent("jakarta.persistence.EntityManager");

    private PersistenceContexts() {}

    private static boolean isPresent(String className) {
        return ClassUtils.isPresent(className, PersistenceContexts.class.getClassLoader());
    }

    /**
     * Writes pending changes and detaches all entities, as the end of a transaction does. The next
     * handler call then sees the same rows whether or not it shares the transaction.
     */
    static void flushAndClear() {
        if (HAS_JPA) {
            Jpa.flushAndClear();
        }
    }

    /** A separate class, so that it is loaded only if JPA is present. */
    private static final class Jpa {
        private static void flushAndClear() {
            // An entity listener may bind a resource during the flush, so iterate over a copy.
            for (Object resource :
                    TransactionSynchronizationManager.getResourceMap().values().toArray()) {
                if (resource instanceof EntityManagerHolder holder) {
                    EntityManager entities = holder.getEntityManager();
                    if (entities.isJoinedToTransaction()) {
                        entities.flush();
                        entities.clear();
                    }
                }
            }
        }
    }
}
