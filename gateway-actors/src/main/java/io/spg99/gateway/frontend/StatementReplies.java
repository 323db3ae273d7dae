package io.spg99.gateway.frontend;

import io.spg99.gateway.session.ClientStatement;
import io.spg99.gateway.session.StatementCopies;
import io.spg99.gateway.session.StatementCopy;
import io.spg99.pgwire.ResponseQueue;
import io.spg99.pgwire.SqlError;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Expected answers that keep the record of prepared statements in step with what the backend really did. */
final class StatementReplies {

    private static final SqlError STALE =
            new SqlError("0A000", "cached plan must not change result type", "", "RevalidateCachedQuery");

    private static final SqlError TOO_MANY = new SqlError(
            "54000",
            "too many prepared statements: the Gateway has no room for another one of this session",
            "Close prepared statements that are no longer used, or connect with options=-c spg99.pool_mode=session.");

    private StatementReplies() {}

    /** The answer to the failing request that stands in for a Parse for which the session has no room. */
    static final class RefusedParse extends ResponseQueue.Expected {
        RefusedParse() {
            super(ResponseQueue.Kind.PARSE, false);
        }

        @Override
        protected SqlError replacement() {
            return TOO_MANY;
        }
    }

    /** The answer to a client's Describe. Drivers cache it, so the Gateway remembers what the client was told. */
    static final class ClientDescribe extends ResponseQueue.Expected {
        private final ClientStatement statement;
        private final @Nullable StatementCopy copy;
        private final Consumer<byte[]> parameterTypes;

        ClientDescribe(
                ResponseQueue.Kind kind,
                ClientStatement statement,
                @Nullable StatementCopy copy,
                Consumer<byte[]> parameterTypes) {
            super(kind, false);
            this.parameterTypes = parameterTypes;
            this.copy = copy;
            this.statement = statement;
        }

        @Override
        protected boolean looksAtDescription() {
            return true;
        }

        @Override
        protected void describedParameters(byte[] types) {
            parameterTypes.accept(types);
            if (copy != null) {
                copy.rememberParameterTypes(types);
            }
        }

        @Override
        protected void described(long fingerprint) {
            statement.rememberDescription(fingerprint);
            if (copy != null) {
                copy.rememberDescription(fingerprint);
            }
        }
    }

    /** The answer to a Close of the Gateway. If the backend skips it, the statement is still prepared. */
    static final class OwnClose extends ResponseQueue.Expected {
        private final @Nullable StatementCopy closed;
        private final StatementCopies copies;

        OwnClose(@Nullable StatementCopy closed, StatementCopies copies) {
            super(ResponseQueue.Kind.CLOSE, true);
            this.closed = closed;
            this.copies = copies;
        }

        @Override
        protected void undone() {
            if (closed != null) {
                copies.remember(closed);
            }
        }
    }

    /** The answer to a Parse of the Gateway. If it fails or is skipped, the statement is not prepared. */
    static final class OwnParse extends ResponseQueue.Expected {
        private final ClientStatement statement;
        private final StatementCopies copies;

        OwnParse(ClientStatement statement, StatementCopies copies) {
            super(ResponseQueue.Kind.PARSE, true);
            this.statement = statement;
            this.copies = copies;
        }

        @Override
        protected void undone() {
            if (statement.unnamed) {
                copies.forgetUnnamed();
            } else {
                copies.forget(statement.server);
            }
        }
    }

    /** The answer to a Describe of the Gateway, which shows whether the client's description is still right. */
    static final class OwnDescribe extends ResponseQueue.Expected {
        private final ClientStatement statement;
        private final @Nullable StatementCopy copy;
        private final StatementNames.Awaited answer;

        OwnDescribe(ClientStatement statement, @Nullable StatementCopy copy, StatementNames.Awaited answer) {
            super(ResponseQueue.Kind.DESCRIBE_STATEMENT, true);
            this.copy = copy;
            this.answer = answer;
            this.statement = statement;
        }

        @Override
        protected boolean looksAtDescription() {
            return true;
        }

        @Override
        protected void describedParameters(byte[] types) {
            if (copy != null) {
                copy.rememberParameterTypes(types);
            }
        }

        @Override
        protected void described(long fingerprint) {
            statement.checkDescription(fingerprint);
            if (copy != null) {
                copy.rememberDescription(fingerprint);
            }
        }

        @Override
        protected void answered() {
            answer.finish();
        }

        @Override
        protected void undone() {
            answer.finish();
        }
    }

    /** PostgreSQL refuses a statement whose description has changed. This gives the same error on any connection. */
    static final class Stale extends ResponseQueue.Expected {
        Stale(ResponseQueue.Kind kind) {
            super(kind, false);
        }

        @Override
        protected SqlError replacement() {
            return STALE;
        }
    }
}
