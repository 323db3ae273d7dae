/*
 * Lists the clients that this database has at the Gateways. pg_stat_activity cannot: it lacks a pooled client between
 * its transactions, and has the server connections that no client uses. A cutover waits for this list to be empty.
 */
#include "databases.h"

static const char *
show_clients(void)
{
    Fields answer = ask_platform(new_request("list_clients", ""));

    return next_field(&answer);
}

void
define_clients_parameter(void)
{
    static char *unused;

    DefineCustomStringVariable("spg99.clients", "Lists the clients of this database at the Gateways.", NULL, &unused, "",
                               PGC_INTERNAL, GUC_NO_SHOW_ALL, NULL, NULL, show_clients);
}
