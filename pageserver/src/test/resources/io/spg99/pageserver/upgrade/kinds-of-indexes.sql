-- The name of an index begins with what it depends on:
--   none_     nothing
--   icu_      ICU, in every database
--   default_  the default collation
--   search_   the rules of text search
-- letters_ after default_ means that it depends on which characters are letters.
CREATE EXTENSION btree_gin;
CREATE EXTENSION citext;
CREATE EXTENSION cube;
CREATE EXTENSION hstore;
CREATE EXTENSION pg_trgm;
CREATE TYPE stage AS ENUM ('open', 'paid');
CREATE DOMAIN amount AS numeric(12, 2) CHECK (VALUE >= 0);
CREATE DOMAIN amounts AS amount[];
CREATE TYPE pair AS (low int, high amount);
CREATE TYPE span AS RANGE (subtype = amount);
CREATE TYPE person AS (name text);
CREATE TYPE german AS (name text COLLATE "de-x-icu");
CREATE TYPE words AS RANGE (subtype = text, collation = "und-x-icu");
CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE FUNCTION bucket(n int, s stage) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN n % 7; END';
CREATE TABLE t (
    n int, stage stage, stages stage[], amount amount, amounts amounts, pair pair, span span, free numeric, ns int[],
    address inet, bits varbit, box cube, plain text, short varchar(9), tags text[], document jsonb, folded citext,
    pairs hstore, person person, german german[], words words, icu text COLLATE "de-x-icu", ci text COLLATE any_case);

CREATE INDEX none_enum ON t (stage, stages);
CREATE INDEX none_domain ON t (amount, amounts);
CREATE INDEX none_containers ON t (pair, span, ns);
CREATE INDEX none_long ON t (free, address, bits, box);
CREATE INDEX none_gin ON t USING gin (ns, stages, amounts, n);
CREATE INDEX none_partial ON t (n) WHERE stage = 'open' AND amount > 0 AND stages && '{paid}';
CREATE INDEX none_expression ON t ((amount * 2), greatest(n, 0), (stage < 'paid'), ((pair).low), lower(span));
CREATE INDEX none_function ON t (bucket(n, stage));
CREATE INDEX none_included ON t (n) INCLUDE (plain, icu, document);
CREATE INDEX none_equal_text ON t (n) WHERE plain = 'a' AND short IN ('b', 'c') AND icu <> '' AND icu IS NOT NULL AND n > 0;
CREATE INDEX none_in_json ON t (((document ->> 'n')::int)) WHERE document @> '{}' AND stage = 'open';
CREATE INDEX none_bytes ON t (plain COLLATE "C", lower(plain COLLATE "C"), icu text_pattern_ops, length(plain));
CREATE INDEX none_hash ON t USING hash (icu);
CREATE INDEX none_json_keys ON t USING gin (document, document jsonb_path_ops);

CREATE INDEX icu_column ON t (n, icu);
CREATE INDEX icu_clause ON t (plain COLLATE "und-x-icu");
CREATE INDEX icu_in_row ON t (german);
CREATE INDEX icu_in_range ON t USING gist (words);
CREATE INDEX icu_new_range ON t USING gist (words_multirange(words(plain, NULL)));
CREATE INDEX icu_row_of_expression ON t ((german[1]));
CREATE INDEX icu_partial ON t (n) WHERE icu < 'm';
CREATE INDEX icu_rows ON t (n) WHERE (n, icu) < (1, 'm');
CREATE INDEX icu_greatest ON t (length(greatest(icu, 'm')));
CREATE INDEX icu_contains ON t (n) WHERE words @> plain;
CREATE INDEX icu_case ON t (lower(icu) text_pattern_ops);
CREATE INDEX icu_equal ON t (n) WHERE ci = 'a';
CREATE INDEX icu_hash ON t USING hash (ci);

CREATE INDEX default_column ON t (short);
CREATE INDEX default_array ON t USING gin (tags);
CREATE INDEX default_json ON t (document);
CREATE INDEX default_part_of_json ON t ((document -> 'a'));
CREATE INDEX default_compared_json ON t (n) WHERE document > '"m"';
CREATE INDEX default_hstore ON t USING gin (pairs);
CREATE INDEX default_row ON t (person);
CREATE INDEX default_partial ON t (n) WHERE plain < 'm';
CREATE INDEX default_letters_citext ON t USING hash (folded COLLATE "C");
CREATE INDEX default_letters_lower ON t USING hash (lower(plain));
CREATE INDEX default_letters_regex ON t (n) WHERE plain ~ '\w';

CREATE INDEX search_words ON t USING gin (to_tsvector('simple', plain));
CREATE INDEX search_trigrams ON t USING gin (plain gin_trgm_ops);
