/* What the parts of spg99_notable share. */
#ifndef SPG99_NOTABLE_H
#define SPG99_NOTABLE_H

#include "../spg99_support.h"

/* The limits of one message. NotableMessage.java has the same two. */
#define MOST_CHANGES 20
#define MOST_BYTES 4096

/* The kinds of change, in the order in which a message lists them. */
typedef enum
{
    DROP_SCHEMA,
    DROP_EXTENSION,
    DROP_TABLE,
    DROP_COLUMN,
    DROP_MATERIALIZED_VIEW,
    DROP_SEQUENCE,
    TRUNCATE,
    ALTER_COLUMN, /* its type has changed */
    ALTER_TABLE,  /* it has become unlogged */
    DELETE,
    UPDATE
} Kind;

typedef struct
{
    Kind kind;
    const char *name;
    int64_t rows; /* 0 unless rows were deleted or updated */
} Change;

/* The first changes of a transaction, ordered by kind and then by rows, and the number of the others. */
typedef struct
{
    Change first[MOST_CHANGES];
    int count;
    int64_t omitted;
} Changes;

/* What pg_class says about a relation. */
typedef struct
{
    char kind;
    bool is_partition;
    const char *name; /* with its schema, quoted as SQL needs it */
} RelationFacts;

/* spg99_notable.c */
extern void add_change(Changes *changes, Change change);
extern bool look_up_relation(Oid relation, RelationFacts *facts);

/* objects.c: drops, truncations and alterations */
extern void objects_note(ObjectAccessType access, Oid catalog, Oid object, int column, void *argument);
extern void objects_note_altered(Oid table, int column);
extern void objects_forget(SubTransactionId from);
extern void objects_report(Changes *changes);

/* alterations.c: ALTER TABLE. alterations_begin returns NULL if the statement can lose nothing. */
typedef struct Alteration Alteration;

extern Alteration *alterations_begin(const AlterTableStmt *statement);
extern void alterations_end(const AlterTableStmt *statement, const Alteration *alteration);

/* rows.c: deletes and updates */
extern void rows_note(const QueryDesc *execution);
extern void rows_forget(SubTransactionId from);
extern void rows_report(Changes *changes);

#endif
