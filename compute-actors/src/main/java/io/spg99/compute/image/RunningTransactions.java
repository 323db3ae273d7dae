package io.spg99.compute.image;

import java.io.IOException;
import java.util.Set;

/** Port: the transactions that a server runs, including those without a transaction ID and those of its own workers. */
public interface RunningTransactions {

    /**
     * Returns a name for each transaction, which this server never uses again. Blocks.
     *
     * @throws IOException if the server does not answer
     */
    Set<String> names() throws IOException;
}
