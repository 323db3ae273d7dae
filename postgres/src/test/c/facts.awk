# Reads spg99_postgres.h and then the header of one version, and writes a C program that prints one fact a line for each
# of their declarations. The program includes those headers, or PostgreSQL's own if REAL_HEADERS is defined. A line that
# fits no rule is an error, so that no declaration can go unchecked.

BEGIN {
    # PostgreSQL defines these structures in .c files.
    split("struct HTAB,GUCHashEntry,SeqTableData", names, ",")
    for (i in names) private[names[i]] = 1
    # These macros are not constants. The program uses the last two, and prints what they produce.
    split("SPG99_POSTGRES_H PGDLLEXPORT ENUM_TYPE MORE_FIELDS PG_MODULE_MAGIC PG_FUNCTION_INFO_V1", names, " ")
    for (i in names) not_constant[names[i]] = 1
    NAME = "[A-Za-z_][A-Za-z0-9_]*"
}

function fail(reason) {
    print FILENAME ":" FNR ": " reason | "cat >&2"
    failed = 1
}

# The compiler reports an unknown name at its line of the header.
function emit(statement) {
    body = body "#line " line " \"" FILENAME "\"\n    " statement "\n"
}

function fact(label, expression) {
    emit("FACT(\"" label "\", " expression ");")
}

# Returns the name that a declaration declares, and sets "renamed" to the declaration with the name "declared".
function declared_name(declaration) {
    if (match(declaration, "^[^(]*\\(\\*" NAME))
        head = substr(declaration, 1, RLENGTH)
    else {
        match(declaration, /^[^([;]*/)
        head = substr(declaration, 1, RLENGTH)
    }
    match(head, NAME "$")
    renamed = substr(head, 1, RSTART - 1) "declared" substr(declaration, length(head) + 1)
    return substr(head, RSTART)
}

# With the real headers, the declaration's text is made of the real types, and must be the real type of "subject".
function same_type(label, subject) {
    emit("{ typedef " renamed " FACT(\"" label " has the declared type\", SAME_TYPE(declared, " subject ")); }")
}

function field(type, path, declaration,    name, member) {
    name = declared_name(declaration)
    if (name ~ /^skipped/) return
    member = "((" type " *) 0)->" path name
    fact("offset of " type "." path name, "offsetof(" type ", " path name ")")
    if (declaration !~ /\[\];$/) fact("width of " type "." path name, "sizeof(" member ")")
    same_type(type "." path name, member)
}

# A typedef names its structure after the fields, so the fields are kept until then.
function end_structure(type,    i) {
    if (type in private) return
    if (!partial) fact("size of " type, "sizeof(" type ")")
    if (!partial && field_text[fields] !~ /\[\];$/) fact("alignment of " type, "_Alignof(" type ")")
    for (i = 1; i <= fields; i++) {
        line = field_line[i]
        field(type, field_path[i], field_text[i])
    }
}

function in_structure(text,    name, i) {
    if (text == "{") return
    if (text == "MORE_FIELDS") partial = 1
    else if (text == "struct" && depth == 1) {
        depth = 2
        first_inner = fields + 1
    } else if (text ~ "^} ?(" NAME ")?;$") {
        name = text
        gsub(/[} ;]/, "", name)
        if (--depth == 0) end_structure(name == "" ? tag : name)
        else for (i = first_inner; i <= fields; i++) field_path[i] = name "."
    } else if (text ~ /^[^;{}#:]*;$/ && text !~ /^[^(]*,/) {
        field_text[++fields] = text
        field_path[fields] = ""
        field_line[fields] = line
    } else fail("no check for this field: " text)
}

function at_top_level(text,    name) {
    if (text ~ "^(typedef )?(struct|union)( " NAME ")?$") {
        tag = text
        depth = 1
        fields = partial = 0
    } else if (text ~ "^#define " NAME) {
        match(text, "^#define " NAME)
        name = substr(text, 9, RLENGTH - 8)
        if (name in not_constant) return
        if (substr(text, RLENGTH + 1) ~ /^ -?[0-9][0-9A-Fa-fx]*$/) fact("value of " name, name)
        else fail("no check for this macro: " name)
    } else if (text == "#ifdef __x86_64__" || (conditional && text ~ /^#(else|endif)$/)) {
        conditional = text != "#endif"
        emit(text)
    } else if (text ~ "^ENUM_TYPE\\(" NAME "\\);$") {
        name = substr(text, 11, length(text) - 12)
        fact("size of " name, "sizeof(" name ")")
    } else if (text ~ /^(extern|typedef) [^;{}]*;$/ && text !~ /^[^(]*,/) {
        sub(/^(extern|typedef) (PGDLLEXPORT )?/, "", text)
        sub(/ __attribute__.*/, ";", text)
        name = declared_name(text)
        same_type(name, name)
    } else if (text !~ /^(#ifndef SPG99_POSTGRES_H|#include <.*>|_Static_assert\(.*\);)$/)
        fail("no check for this declaration: " text)
}

# Each file ends with our own code, which must declare nothing of PostgreSQL.
FNR == 1 { in_adapters = 0 }
/^\/\* Adapters: / { in_adapters = 1 }
in_adapters {
    if ($1 == "extern" || $1 == "typedef") fail("this declaration belongs before the adapters: " $0)
    next
}

# A heading names real headers.
/^\/\*\*\* .* \*\*\*\/$/ {
    for (i = 2; i < NF; i++) {
        sub(/,$/, "", $i)
        includes = includes "#include \"" $i "\"\n"
    }
    next
}

# Joins the lines of a comment, a macro or a parameter list, and drops the comments.
{
    if (pending == "") line = FNR
    pending = pending " " $0
    while ((from = index(pending, "/*")) > 0) {
        if ((to = index(substr(pending, from), "*/")) == 0) next
        pending = substr(pending, 1, from - 1) substr(pending, from + to + 1)
    }
    if (pending ~ /[,\\]$/) next
    text = pending
    pending = ""
    gsub(/[ \t]+/, " ", text)
    gsub(/^ | $/, "", text)
    if (text == "") next
    if (depth > 0) in_structure(text)
    else at_top_level(text)
}

END {
    if (depth > 0 || pending != "") fail("the last declaration does not end")
    if (failed) exit 1
    print "#ifdef REAL_HEADERS\n" includes "#else\n#include \"" ARGV[1] "\"\n#endif"
    print "#include \"facts.h\"\n\nint main(void)\n{\n    print_module_facts();\n" body "    return 0;\n}"
}
