/*
 * Lets the owner dump and restore the tables of extensions.
 *
 * pg_dump reads the rows of the tables and sequences that an extension has marked as its configuration. A superuser
 * owns those of a trusted extension. The grant gives the owner nothing new, because it can take pg_write_all_data.
 */
#include "owner.h"

#define GRANT_CONFIGURATION                                                                                            \
    "DO $$ DECLARE statement text; BEGIN FOR statement IN "                                                            \
    "SELECT format('GRANT SELECT, %%s ON %%s TO %%s WITH GRANT OPTION', "                                              \
    "              CASE relkind WHEN 'S' THEN 'USAGE, UPDATE' ELSE 'INSERT, UPDATE, DELETE' END, "                     \
    "              c.oid::regclass, tenant::regrole) "                                                                 \
    "FROM pg_extension JOIN pg_class c ON c.oid = ANY (extconfig) JOIN pg_authid r ON r.oid = relowner, "              \
    "     CAST('%u' AS oid) AS tenant "                                                                                \
    "WHERE rolsuper AND NOT EXISTS (SELECT FROM aclexplode(relacl) WHERE grantee = tenant AND is_grantable) "          \
    "LOOP EXECUTE statement; END LOOP; END $$"

/* PostgreSQL then records the privileges as the extension's own, and dumps leave them out. */
static void
grant_as_script(void *command)
{
    binary_upgrade_record_init_privs = true;
    SPI_connect();
    SPI_execute(command, false, 0);
    SPI_finish();
}

static void
end_script(void *unused)
{
    (void) unused;
    binary_upgrade_record_init_privs = false;
}

void
run_extension_statement(Utility *utility)
{
    Identity caller;
    int level;

    if (!prepare_for_owner(utility))
        proceed(utility);
    CommandCounterIncrement();
    caller = become_superuser();
    level = NewGUCNestLevel();
    RestrictSearchPath();
    with_cleanup(grant_as_script, psprintf(GRANT_CONFIGURATION, tenant_user()), end_script, NULL);
    AtEOXact_GUC(false, level);
    resume(caller);
}
