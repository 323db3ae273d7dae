-- Makes one unlogged relation logged, together with the unlogged tables that it references. UnloggedTables runs this.
DO $$
DECLARE
    members oid[];
    keys oid[];
    targets oid[];
    member regclass;
BEGIN
    WITH RECURSIVE needed AS (
        SELECT oid FROM pg_class WHERE oid = :relation AND relpersistence = 'u'
        UNION
        SELECT c.oid FROM needed JOIN pg_constraint k ON k.conrelid = needed.oid JOIN pg_class c ON c.oid = k.confrelid
        WHERE c.relpersistence = 'u'
    )
    SELECT array_agg(oid) INTO members FROM needed;

    -- SET LOGGED refuses a table that references another unlogged one, so no order would do for a cycle. Each such key
    -- points to its own table until all are converted. Dropping the keys would change their OIDs and lose their comments.
    SELECT array_agg(oid), array_agg(confrelid) INTO keys, targets
    FROM pg_constraint WHERE conrelid = ANY (members) AND confrelid = ANY (members);
    UPDATE pg_constraint SET confrelid = conrelid WHERE oid = ANY (keys);
    FOR member IN SELECT oid FROM pg_class WHERE oid = ANY (members) AND relkind <> 'p' LOOP
        EXECUTE format('ALTER TABLE %s SET LOGGED', member);
    END LOOP;
    UPDATE pg_constraint SET confrelid = target FROM unnest(keys, targets) AS saved (key, target) WHERE oid = key;

    -- A partitioned table has no files, and SET LOGGED ignores it. No logged table could reference it otherwise.
    UPDATE pg_class SET relpersistence = 'p'
    WHERE oid = ANY (members || ARRAY(SELECT indexrelid FROM pg_index WHERE indrelid = ANY (members)))
      AND relkind IN ('p', 'I');
END
$$
