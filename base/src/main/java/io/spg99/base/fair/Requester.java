package io.spg99.base.fair;

/**
 * The tenant and the database for which work waits in a queue. The texts are only compared, so a caller that does not
 * know the tenant or the database gives the nearest thing that it knows, such as a timeline or a user.
 */
public record Requester(String tenant, String database) {

    /** Returns the requester of work that belongs to no particular database of the tenant. */
    public static Requester of(String tenant) {
        return new Requester(tenant, "");
    }
}
