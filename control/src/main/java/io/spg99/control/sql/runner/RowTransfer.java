package io.spg99.control.sql.runner;

import io.spg99.pgwire.BackendMessage;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.util.ByteString;

/**
 * Streams the rows of a request that are too many for its body or its answer. {@link SqlRun} still runs the
 * transaction and decides its outcome.
 */
interface RowTransfer {

    /** For a request whose rows are all in the answer. */
    RowTransfer NONE = new RowTransfer() {
        @Override
        public boolean takes(BackendMessage message) {
            return false;
        }

        @Override
        public Flow<ByteString, ByteString, ?> stage() {
            return Flow.create();
        }
    };

    /** Whether the transfer has handled this message, so that the run does not see it. */
    boolean takes(BackendMessage message);

    /**
     * The stage that the replies to the server pass. It gets an element, possibly empty, for each piece that the server
     * has sent. It can slow the server down, or add messages of its own.
     */
    Flow<ByteString, ByteString, ?> stage();
}
