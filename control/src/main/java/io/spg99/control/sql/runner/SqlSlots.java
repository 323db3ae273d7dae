package io.spg99.control.sql.runner;

import io.spg99.base.share.Shares;
import io.spg99.base.share.Shares.Holder;
import io.spg99.base.share.Shares.Place;
import io.spg99.gateway.login.TenantDirectory;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Counts the running requests, their users and their memory. Each limit has a reserve for users who hold little. Any
 * thread may call it.
 */
final class SqlSlots {
    private final SqlSettings settings;
    private final Shares running;
    private final Shares memory;
    private final WrongPasswords wrongPasswords;

    /** A tenant's databases have the same user, so they also share that user's limit. */
    private final Map<String, Shares> runningByUser = new HashMap<>();

    SqlSlots(SqlSettings settings) {
        this.settings = settings;
        this.running = new Shares(settings.maxRunning());
        this.memory = new Shares(settings.maxMemoryBytes());
        this.wrongPasswords = new WrongPasswords(settings.maxRunningPerUser());
    }

    /** A request's place among the others, until it is closed. */
    final class Slot implements AutoCloseable {
        private final String user;
        private final WrongPasswords.Attempt attempt;
        private final Place amongAll;
        private final Place ofUser;
        private final Place bytes;

        private Slot(String user, String database, WrongPasswords.Attempt attempt) {
            Holder holder = TenantDirectory.holderOf(user, database);
            this.user = user;
            this.attempt = attempt;
            this.amongAll = running.place(holder);
            this.ofUser = runningByUser
                    .computeIfAbsent(user, name -> new Shares(settings.maxRunningPerUser()))
                    .place(new Holder(holder.database(), ""));
            this.bytes = memory.place(holder);
        }

        /** Reserves this much more memory, and returns false if there is no room. */
        boolean hold(long more) {
            return bytes.take(more);
        }

        void observe(ClientLogin.Step step) {
            attempt.observe(step);
        }

        @Override
        public void close() {
            synchronized (SqlSlots.this) {
                attempt.close();
                amongAll.close();
                ofUser.close();
                bytes.close();
                runningByUser.computeIfPresent(user, (name, shares) -> shares.used() == 0 ? null : shares);
            }
        }
    }

    /** @param refused takes the reason if there is no place */
    synchronized Optional<Slot> take(SqlLogin login, Consumer<SqlOutcome> refused) {
        Optional<WrongPasswords.Attempt> attempt = wrongPasswords.attempt(login);
        if (attempt.isEmpty()) {
            refused.accept(SqlOutcome.Limited.TOO_MANY_OF_WRONG_PASSWORD);
            return Optional.empty();
        }
        Slot slot = new Slot(login.user(), login.database(), attempt.get());
        boolean userHasRoom = slot.ofUser.take(1);
        if (userHasRoom && slot.amongAll.take(1)) {
            return Optional.of(slot);
        }
        slot.close();
        refused.accept(userHasRoom ? SqlOutcome.Limited.TOO_MANY : SqlOutcome.Limited.TOO_MANY_OF_USER);
        return Optional.empty();
    }
}
