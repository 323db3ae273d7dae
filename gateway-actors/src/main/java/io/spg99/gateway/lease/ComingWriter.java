package io.spg99.gateway.lease;

/** The writer that is starting while a Gateway waits for its lease. The first waiting holders may connect to it early. */
final class ComingWriter {

    /**
     * This many holders may connect ahead of the lease, for each generation. More would keep a starting PostgreSQL
     * busy, and take up its connections. The others connect when the lease is granted.
     */
    static final int MAX_AHEAD = 20;

    private final LeaseEvent.Coming announcement;
    private int told;

    ComingWriter(LeaseEvent.Coming announcement) {
        this.announcement = announcement;
    }

    int generation() {
        return announcement.generation();
    }

    void announceTo(LeaseHolder holder) {
        if (told < MAX_AHEAD) {
            told++;
            holder.coming(announcement);
        }
    }
}
