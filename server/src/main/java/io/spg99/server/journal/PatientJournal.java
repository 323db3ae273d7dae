package io.spg99.server.journal;

import com.typesafe.config.Config;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.jdbc.journal.JdbcAsyncWriteJournal;
import org.apache.pekko.stream.javadsl.Sink;
import scala.Function1;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;
import scala.runtime.BoxedUnit;
import scala.util.Try;

/**
 * A journal plugin that retries: pekko-persistence-jdbc's journal, but it waits while its PostgreSQL is unavailable
 * instead of failing. Pekko would stop an actor whose event could not be written.
 *
 * <p>A write whose connection was lost may have succeeded. It is retried all the same, and is then rejected because its
 * sequence number is taken. If the write itself took the number, that is a success. If another incarnation of the actor
 * took it, that is the conflict which the key exists to detect.
 */
public final class PatientJournal extends JdbcAsyncWriteJournal {

    private static final String TAKEN = "23505";

    private static final Seq<Try<BoxedUnit>> NOTHING_REJECTED =
            CollectionConverters.asScala(List.<Try<BoxedUnit>>of()).toList();

    /** The running write of each actor. The actor's next incarnation must not read before that write has ended. */
    private final Map<String, CompletableFuture<?>> writing = new ConcurrentHashMap<>();

    /** Called by Pekko, with the plugin's own settings. */
    public PatientJournal(Config config) {
        super(config);
    }

    @Override
    public Future<Seq<Try<BoxedUnit>>> asyncWriteMessages(Seq<AtomicWrite> messages) {
        long now = System.currentTimeMillis();
        Seq<AtomicWrite> timed =
                each(messages, write -> write.copy(each(write.payload(), one -> one.withTimestamp(now))));
        AtomicWrite first = timed.head();
        CompletableFuture<Seq<Try<BoxedUnit>>> written =
                JournalRetry.untilDone(() -> write(timed, first)).toCompletableFuture();
        writing.put(first.persistenceId(), written);
        written.whenComplete((done, failure) -> writing.remove(first.persistenceId(), written));
        return FutureConverters.asScala(written);
    }

    private CompletionStage<Seq<Try<BoxedUnit>>> write(Seq<AtomicWrite> messages, AtomicWrite first) {
        return FutureConverters.asJava(journalDao().asyncWriteMessages(messages))
                .exceptionallyCompose(failure ->
                        isTaken(failure) ? resolve(messages, first, failure) : CompletableFuture.failedStage(failure));
    }

    private static boolean isTaken(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SQLException e && TAKEN.equals(e.getSQLState())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Resolves a conflict of sequence numbers. The events of many actors are written in one transaction, which fails as
     * a whole, so the conflict may be another actor's.
     */
    private CompletionStage<Seq<Try<BoxedUnit>>> resolve(
            Seq<AtomicWrite> messages, AtomicWrite first, Throwable failure) {
        PersistentRepr event = first.payload().head();
        return FutureConverters.asJava(journalDao().highestSequenceNr(event.persistenceId(), 0))
                .thenCompose(highest -> (Long) highest < event.sequenceNr()
                        ? write(messages, first)
                        : isStored(event)
                                .thenCompose(stored -> stored
                                        ? CompletableFuture.completedStage(NOTHING_REJECTED)
                                        : CompletableFuture.failedStage(failure)));
    }

    /** An event that was deleted counts as another writer's, because its own writer still waits for this write. */
    private CompletionStage<Boolean> isStored(PersistentRepr event) {
        return journalDao()
                .messages(event.persistenceId(), event.sequenceNr(), event.sequenceNr(), 1)
                .asJava()
                .map(found -> found.get()._1().writerUuid())
                .runWith(Sink.headOption(), mat())
                .thenApply(writer -> writer.filter(event.writerUuid()::equals).isPresent());
    }

    @Override
    public Future<BoxedUnit> asyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
        return FutureConverters.asScala(JournalRetry.untilDone(
                () -> FutureConverters.asJava(super.asyncDeleteMessagesTo(persistenceId, toSequenceNr))));
    }

    private static <T> Seq<T> each(Seq<T> all, UnaryOperator<T> change) {
        return CollectionConverters.asScala(
                        CollectionConverters.asJava(all).stream().map(change).toList())
                .toList();
    }

    @Override
    public Future<Object> asyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
        CompletionStage<?> before = writing.getOrDefault(persistenceId, CompletableFuture.completedFuture(null));
        return FutureConverters.asScala(before.handle((done, failure) -> done)
                .thenCompose(ended -> JournalRetry.untilDone(
                        () -> FutureConverters.asJava(journalDao().highestSequenceNr(persistenceId, fromSequenceNr)))));
    }

    /** After a lost connection, the replay continues behind the events that it has already read. */
    @Override
    public Future<BoxedUnit> asyncReplayMessages(
            String persistenceId,
            long fromSequenceNr,
            long toSequenceNr,
            long max,
            Function1<PersistentRepr, BoxedUnit> recoveryCallback) {
        AtomicLong next = new AtomicLong(fromSequenceNr);
        AtomicLong left = new AtomicLong(max);
        Function1<PersistentRepr, BoxedUnit> counting = event -> {
            next.set(event.sequenceNr() + 1);
            left.decrementAndGet();
            return recoveryCallback.apply(event);
        };
        Supplier<CompletionStage<BoxedUnit>> read = () -> FutureConverters.asJava(
                super.asyncReplayMessages(persistenceId, next.get(), toSequenceNr, left.get(), counting));
        return FutureConverters.asScala(JournalRetry.untilDone(read));
    }
}
