package io.spg99.compute.placement;

import java.util.Optional;
import org.apache.pekko.actor.Address;

/** Port: the nodes that keep the directories of sleeping databases. Any thread may call it, and no call blocks. */
public interface KeepingNodes {

    /** Returns the other node that has last kept this database's directory. It may have discarded it since. */
    Optional<Address> otherNodeOf(String databaseId);

    /** Makes every node discard the directories of a database's generations up to this one. */
    void discard(String databaseId, int generation);
}
