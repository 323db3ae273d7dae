package io.spg99.base.actor;

import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.MessageAdaptionFailure;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Reports the exceptions and the end of a behavior, and lets them take their course. */
final class FailureInterceptor<T> extends BehaviorInterceptor<T, T> {

    private final Consumer<Throwable> threw;
    private final Runnable stopped;

    @SuppressWarnings("unchecked") // An interceptor sees only the messages of its class, and this one must see all.
    private FailureInterceptor(Consumer<Throwable> threw, Runnable stopped) {
        super((Class<T>) Object.class);
        this.threw = threw;
        this.stopped = stopped;
    }

    static <T> Behavior<T> around(Behavior<T> behavior, Consumer<Throwable> threw, Runnable stopped) {
        return Behaviors.intercept(() -> new FailureInterceptor<>(threw, stopped), behavior);
    }

    @Override
    public Behavior<T> aroundStart(TypedActorContext<T> context, PreStartTarget<T> target) {
        Behavior<T> started = reporting(() -> target.start(context));
        // A behavior that stops in its setup gets no signal.
        if (!Behavior.isAlive(started)) {
            stopped.run();
        }
        return started;
    }

    @Override
    public Behavior<T> aroundReceive(TypedActorContext<T> context, T message, ReceiveTarget<T> target) {
        return reporting(() -> target.apply(context, message));
    }

    @Override
    public Behavior<T> aroundSignal(TypedActorContext<T> context, Signal signal, SignalTarget<T> target) {
        if (signal instanceof PostStop) {
            stopped.run();
        }
        return reporting(() -> throwIfLost(signal, target.apply(context, signal)));
    }

    /** A behavior from Pekko's builder ignores an exception in {@code pipeToSelf}, and would wait for that result forever. */
    private Behavior<T> throwIfLost(Signal signal, Behavior<T> next) {
        if (signal instanceof MessageAdaptionFailure failed && Behavior.isUnhandled(next)) {
            throw new IllegalStateException("cannot adapt a message", failed.exception());
        }
        return next;
    }

    private Behavior<T> reporting(Supplier<Behavior<T>> step) {
        try {
            return step.get();
        } catch (Throwable failure) {
            threw.accept(failure);
            throw failure;
        }
    }
}
