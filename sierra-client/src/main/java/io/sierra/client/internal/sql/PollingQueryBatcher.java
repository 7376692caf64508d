package io.sierra.client.internal.sql;

import java.sql.Connection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Batches the once-a-second polling queries of all processors that use one database into a single
 * transaction. The first processor (member) to poll runs the statements of all members, and the
 * others then find their results ready. Members must therefore poll at about the same time.
 * Thread-safe.
 *
 * <p>A member runs alone at first and after any failure, so that it cannot keep the others failing.
 */
public final class PollingQueryBatcher {
    /** How long a result is used. */
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A member that has not asked for this long is dropped, so that its lease can expire. */
    private static final long ABSENT_NANOS = TimeUnit.MILLISECONDS.toNanos(2_500);

    /** Guarded by this, together with the fields of its elements. */
    private final Set<Member<?>> members = new LinkedHashSet<>();

    /** Creates a member. Any member's thread may run the statements, but only one at a time. */
    public <T> Member<T> member(SqlDatabase database, SqlDatabase.Transaction<T> statements) {
        return new Member<>(database, statements);
    }

    /** The statements of one processor. One thread calls the methods. */
    public final class Member<T> {
        private final SqlDatabase database;
        private final SqlDatabase.Transaction<T> statements;
        private long askedNanos;
        private long ranNanos;

        /** The result that the member has not yet taken. */
        private @Nullable T result;

        private Member(SqlDatabase database, SqlDatabase.Transaction<T> statements) {
            this.database = database;
            this.statements = statements;
        }

        /** Returns the result of a recent, committed run of the statements. */
        public T poll() throws Exception {
            T shared = take(this);
            if (shared != null) {
                return shared;
            }
            T own = database.transact(statements);
            setMember(this, /* isMember= */ true);
            return own;
        }

        /** Ensures that the statements do not run again before the next {@link #poll}. */
        public void leave() {
            setMember(this, /* isMember= */ false);
        }

        private void run(Connection connection) throws Exception {
            result = statements.run(connection);
        }
    }

    private synchronized void setMember(Member<?> member, boolean isMember) {
        member.result = null;
        member.askedNanos = System.nanoTime();
        member.ranNanos = member.askedNanos - FRESH_NANOS;
        if (isMember) {
            members.add(member);
        } else {
            members.remove(member);
        }
    }

    /** Returns null if the member must run alone. */
    private synchronized <T> @Nullable T take(Member<T> member) throws Exception {
        if (!members.contains(member)) {
            return null;
        }
        long now = System.nanoTime();
        member.askedNanos = now;
        if (member.result == null || now - member.ranNanos >= FRESH_NANOS) {
            members.removeIf(other -> now - other.askedNanos > ABSENT_NANOS);
            run(
                    member.database,
                    members.stream()
                            .filter(other ->
                                    other.equals(member) || now - other.ranNanos >= FRESH_NANOS)
                            .toList());
        }
        T result = member.result;
        member.result = null;
        return result;
    }

    private void run(SqlDatabase database, List<Member<?>> due) throws Exception {
        try {
            database.transact(connection -> {
                for (Member<?> member : due) {
                    member.run(connection);
                }
                return true;
            });
        } catch (Exception | Error e) {
            members.clear();
            throw e;
        }
        long now = System.nanoTime();
        due.forEach(member -> member.ranNanos = now);
    }
}
