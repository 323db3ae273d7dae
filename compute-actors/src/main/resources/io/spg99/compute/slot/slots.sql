-- What the agent keeps in its own database while logical replication is on. This is a stored format.
CREATE SCHEMA spg99_slots;

CREATE TABLE spg99_slots.slot (
    name name PRIMARY KEY,
    plugin name NOT NULL,
    two_phase boolean NOT NULL,
    two_phase_at pg_lsn NOT NULL,
    failover boolean NOT NULL,
    restart_lsn pg_lsn NOT NULL,
    confirmed_flush pg_lsn NOT NULL,
    catalog_xmin xid NOT NULL,
    -- The file of restart_lsn in pg_logical/snapshots. A slot that has not moved since its creation needs none.
    snapshot bytea
);

CREATE FUNCTION spg99_slots.restore(
    name name, plugin name, database oid, two_phase boolean, two_phase_at pg_lsn, failover boolean,
    restart_lsn pg_lsn, confirmed_flush pg_lsn, catalog_xmin xid
) RETURNS void STRICT LANGUAGE c AS 'spg99_slots', 'spg99_restore_slot';

-- The slots that exist now cannot be decoded until use_older_wal has run.
CREATE FUNCTION spg99_slots.mark_restored() RETURNS void LANGUAGE c AS 'spg99_slots', 'spg99_mark_restored';

-- Rebuilds the rewrite mappings from this range of the WAL, and lets the waiting consumers continue.
CREATE FUNCTION spg99_slots.use_older_wal(first pg_lsn, recovery_end pg_lsn) RETURNS void
    STRICT LANGUAGE c AS 'spg99_slots', 'spg99_use_older_wal';

-- Waits until the quorum has WAL of this generation.
CREATE FUNCTION spg99_slots.quorum_position() RETURNS pg_lsn LANGUAGE c AS 'spg99_slots', 'spg99_quorum_position';

-- The number of the last change for which a session waits, or 0.
CREATE FUNCTION spg99_slots.unstored_change() RETURNS bigint LANGUAGE c AS 'spg99_slots', 'spg99_unstored_change';

CREATE FUNCTION spg99_slots.mark_stored(change bigint) RETURNS void
    STRICT LANGUAGE c AS 'spg99_slots', 'spg99_mark_stored';

-- Returns the logical slots. In the same step it moves the keeper back, so that their states stay usable.
CREATE FUNCTION spg99_slots.capture() RETURNS json LANGUAGE c AS 'spg99_slots', 'spg99_capture_slots';

-- With zeros, the keeper keeps nothing.
CREATE FUNCTION spg99_slots.move_keeper(restart_lsn pg_lsn, catalog_xmin xid) RETURNS void
    STRICT LANGUAGE c AS 'spg99_slots', 'spg99_move_keeper';
