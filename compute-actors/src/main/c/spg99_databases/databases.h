/* What the files of the library spg99_databases share. spg99_databases.c describes the library. */
#ifndef SPG99_DATABASES_H
#define SPG99_DATABASES_H

#include <string.h>

#include "../spg99_support.h"

/* Reading this parameter returns the siblings as JSON. So a query needs no function that a catalog would have to list. */
#define LIST_PARAMETER "spg99.databases"

/* The same for the roles that only the siblings have. */
#define ROLES_PARAMETER "spg99.roles"

/* The OID of a sibling is at least this. It also serves as a process ID, which never is that high. */
#define FIRST_SIBLING_OID (1U << 30)

/* pg_database and pg_stat_activity have the database's OID and its name in these columns. */
#define OID_COLUMN 1
#define NAME_COLUMN 2

/* These are columns of pg_database. */
#define OWNER_COLUMN 3
#define TEMPLATE_COLUMN 6
#define ALLOW_COLUMN 7

/*** agent.c ***/

/* Texts that each end with a zero byte. */
typedef struct
{
    char *bytes;
    size_t length;
} Fields;

Fields new_request(const char *kind, const char *database);
void add_option(Fields *request, const char *name, const char *value);

/* Raises the answer's error or notice, and returns the fields that follow it. */
Fields ask_platform(Fields request);

/* Completes a request with the current user, so that it can be sent later. */
Fields with_caller(Fields request);

/* Sends such a request without raising an error. Returns why it has failed, or NULL. */
const char *tell_platform(Fields request);

/* A message after the commit must be ASCII, because a failed conversion to the client's encoding would end the server. */
void make_ascii(char *text, size_t length);

/* Removes and returns the first field. It is empty if none is left. */
const char *next_field(Fields *fields);

void fail(int code, const char *message, const char *hint);

/*** siblings.c ***/

typedef struct
{
    Oid oid;
    const char *name;
    int64_t bytes;
    /* It is empty for the tenant's user. */
    const char *owner;
    /* Whether SQL may end its sessions. */
    bool managed;
} Sibling;

/* Whether the role is the tenant's user. */
bool is_tenant(Oid role);

void define_list_parameter(void);

/* These return NULL if there is no such sibling, or if the current user may not know of it. */
const Sibling *sibling_named(const char *name);
const Sibling *sibling_with_oid(Oid oid);

/* The platform keeps this flag, because a sibling can change it. */
bool is_own_database_template(void);

/*** statements.c ***/

/* Returns false if this server has to run the statement. */
bool run_on_platform(const PlannedStmt *planned, const char *text, ProcessUtilityContext context);

void end_sessions_of(const char *database);

/*** roles.c ***/

/* Returns the statement that this server has to run instead, which is usually the same, or NULL for none. */
PlannedStmt *check_role_statement(PlannedStmt *planned, bool top_level);
bool is_plain_revoke(const Node *statement);
void require_revoked(const GrantRoleStmt *revoke);
bool is_dumpall(void);
void define_roles_parameter(void);

/*** clients.c ***/

void define_clients_parameter(void);

/*** transaction.c ***/

void watch_transactions(void);

/* The request must have its caller. */
void send_after_commit(Fields request, const char *command, const char *database, bool changes_owner);
bool has_waiting_statements(void);
bool will_change_owner(const char *database);

/* Call this before a role is renamed or dropped. */
void keep_committed_name(Oid role);

/* Call this before a role gets a name that is free. */
void note_new_role(const char *name);

/* Returns the name by which the platform knows the role, or NULL for a new one that is noted or has a former name. */
const char *committed_name(Oid role);

/* Whether the transaction has renamed, dropped or noted a role of this name. */
bool is_former_name(const char *name);

/*** queries.c ***/

void add_siblings(Query *query);

/* Whether the condition compares two names, texts or OIDs. If so, it returns both sides without their casts. */
bool is_equality(const Node *condition, const Node **first, const Node **second);

/*** updates.c ***/

void replace_update(Query *query);
bool is_replaced_update(const Node *statement);

/* Returns the ALTER DATABASE that such a statement stands for, or NULL if it matches no row. */
PlannedStmt *complete_update(const PlannedStmt *planned, ParamListInfo parameters, bool top_level);

/*** functions.c ***/

void wrap_functions(void);

#endif
