/* Notes the objects that a transaction drops, truncates or alters. Their names must be read before they are gone. */
#include "notable.h"

/*
 * PostgreSQL drops an object after everything that depends on it. So that the table or the schema that the user named
 * is still noted after thousands of its parts, each level may fill only some of the places.
 */
#define PLACES_FOR_PARTS 256
#define PLACES_FOR_RELATIONS 512
#define PLACES 544

typedef struct
{
    Kind kind;
    Oid object;
    int column;
    Oid whole;        /* the parent of a partition, or the table that owns a sequence; otherwise 0 */
    int whole_column; /* the column that owns a sequence */
    SubTransactionId subtransaction;
    char *name; /* in TopTransactionContext */
} Note;

static Note notes[PLACES];
static int note_count;

/* Changes that found no place. A rollback to a savepoint may leave this number too high. */
static int64_t unnoted;

static bool
is_noted(Kind kind, Oid object, int column)
{
    for (int i = 0; i < note_count; i++)
        if (notes[i].object == object && notes[i].kind == kind && notes[i].column == column)
            return true;
    return false;
}

static void
add_note(Note note, const char *name)
{
    int places = note.whole != 0 ? PLACES_FOR_PARTS : note.kind > DROP_EXTENSION ? PLACES_FOR_RELATIONS : PLACES;

    if (name == NULL || is_noted(note.kind, note.object, note.column))
        return;
    if (note_count >= places)
    {
        unnoted++;
        return;
    }
    note.subtransaction = GetCurrentSubTransactionId();
    note.name = MemoryContextStrdup(TopTransactionContext, name);
    notes[note_count++] = note;
}

/* Returns the name of a relation's column, or that of the relation for column 0. */
static const char *
name_of(RelationFacts facts, Oid relation, int column)
{
    const char *name;

    if (column == 0)
        return facts.name;
    name = get_attname(relation, (int16_t) column, true);
    return name == NULL ? NULL : psprintf("%s.%s", facts.name, quote_identifier(name));
}

static void
note_relation(ObjectAccessType access, Oid relation, int column)
{
    Note note = {.object = relation, .column = column};
    RelationFacts facts;

    /* A partition loses a column only together with its parent. */
    if (!look_up_relation(relation, &facts) || (facts.is_partition && column != 0))
        return;
    if (facts.kind == RELKIND_RELATION || facts.kind == RELKIND_PARTITIONED_TABLE)
    {
        List *ancestors = facts.is_partition ? get_partition_ancestors(relation) : NULL;

        note.kind = access == OAT_TRUNCATE ? TRUNCATE : column == 0 ? DROP_TABLE : DROP_COLUMN;
        note.whole = ancestors == NULL ? 0 : ancestors->elements[0].oid_value;
    }
    /* Each column of that type loses the attribute's values. */
    else if (facts.kind == RELKIND_COMPOSITE_TYPE && column != 0)
        note.kind = DROP_COLUMN;
    else if (facts.kind == RELKIND_MATVIEW && access == OAT_DROP)
        note.kind = DROP_MATERIALIZED_VIEW;
    else if (facts.kind == RELKIND_SEQUENCE && access == OAT_DROP)
    {
        note.kind = DROP_SEQUENCE;
        if (!sequenceIsOwned(relation, DEPENDENCY_AUTO, &note.whole, &note.whole_column))
            sequenceIsOwned(relation, DEPENDENCY_INTERNAL, &note.whole, &note.whole_column);
    }
    else
        return;
    add_note(note, name_of(facts, relation, column));
}

void
objects_note_altered(Oid table, int column)
{
    Note note = {.kind = column == 0 ? ALTER_TABLE : ALTER_COLUMN, .object = table, .column = column};
    RelationFacts facts;

    if (look_up_relation(table, &facts) && (facts.kind == RELKIND_RELATION || facts.kind == RELKIND_PARTITIONED_TABLE))
        add_note(note, name_of(facts, table, column));
}

static const char *
quoted(const char *name)
{
    return name == NULL ? NULL : quote_identifier(name);
}

void
objects_note(ObjectAccessType access, Oid catalog, Oid object, int column, void *argument)
{
    /* PostgreSQL's own drops are internal: temporary objects, and the old copy of a table that it has rewritten. */
    if (access == OAT_DROP && (((ObjectAccessDrop *) argument)->dropflags & PERFORM_DELETION_INTERNAL) != 0)
        return;
    if (catalog == RelationRelationId)
        note_relation(access, object, column);
    else if (catalog == NamespaceRelationId)
        add_note((Note) {.kind = DROP_SCHEMA, .object = object}, quoted(get_namespace_name(object)));
    else if (catalog == ExtensionRelationId)
        add_note((Note) {.kind = DROP_EXTENSION, .object = object}, quoted(get_extension_name(object)));
}

void
objects_forget(SubTransactionId from)
{
    while (note_count > 0 && notes[note_count - 1].subtransaction >= from)
        pfree(notes[--note_count].name);
    if (note_count < PLACES_FOR_PARTS)
        unnoted = 0;
}

/* Whether the same happened to a partition's parent, or a sequence was dropped with its owner. */
static bool
is_implied(const Note *note)
{
    if (note->whole == 0)
        return false;
    if (note->kind == DROP_SEQUENCE)
        return is_noted(DROP_TABLE, note->whole, 0) || is_noted(DROP_COLUMN, note->whole, note->whole_column);
    return is_noted(note->kind, note->whole, 0);
}

void
objects_report(Changes *changes)
{
    for (int i = 0; i < note_count; i++)
        if (!is_implied(&notes[i]))
            add_change(changes, (Change) {notes[i].kind, notes[i].name, 0});
    changes->omitted += unnoted;
}
