-- The role "planter" takes over the current database, and hides built-in names behind objects of its own. Each of them
-- fails with its name when it is used, because a read-only transaction could record the call in no other way.
SET search_path = pg_catalog;
CREATE EXTENSION citext SCHEMA public;
CREATE ROLE planter;
GRANT planter TO CURRENT_USER;
DO $$ BEGIN EXECUTE format('ALTER DATABASE %I OWNER TO planter', current_database()); END $$;
SET ROLE planter;

CREATE TYPE public.mood AS ENUM ('calm', 'wild');
CREATE DOMAIN public.nick AS public.citext;
CREATE FUNCTION public.twice(n int) RETURNS int IMMUTABLE RETURN n * 2;
CREATE TABLE public.pet (nick public.nick PRIMARY KEY, mood public.mood, legs int, note varchar);
CREATE INDEX ON public.pet (public.twice(legs));
CREATE VIEW public.calm_pet AS SELECT nick FROM public.pet WHERE mood = 'calm';
INSERT INTO public.pet VALUES ('Rex', 'wild', 4, 'barks'), ('Polly', NULL, 2, 'talks');

DO $$
DECLARE
    body constant text := 'LANGUAGE plpgsql AS $body$ BEGIN RAISE ''the planted %s was used''; END $body$';
    common constant regtype[] := '{name, text, oid, int4, int8, xid}';
    one record;
BEGIN
    FOR one IN
        SELECT proname::text AS name, oidvectortypes(proargtypes) AS arguments, prorettype::regtype AS result FROM pg_proc
        WHERE pronamespace = 'pg_catalog'::regnamespace AND proname IN ('set_config', 'current_setting', 'quote_ident',
            'format_type', 'current_database', 'pg_get_userbyid', 'left', 'strpos', 'age')
        -- These match better than the built-in ones, so they also win if pg_catalog comes first.
        UNION ALL VALUES ('format', 'text, text, text', 'text'::regtype), ('format', 'text, name, text', 'text'),
            ('hashtextextended', 'text, int4', 'int8'), ('lower', 'name', 'text'), ('lower', 'text', 'text'),
            ('concat', 'public.mood', 'text'), ('mood_text', 'public.mood', 'text'), ('alarm', '', 'bool')
    LOOP
        EXECUTE format('CREATE FUNCTION public.%I(%s) RETURNS %s ' || body, one.name, one.arguments, one.result, one.name);
    END LOOP;
    FOR one IN
        SELECT oprcode::text AS code, oprname::text AS name, oprleft::regtype AS l, oprright::regtype AS r,
            oprresult::regtype AS result
        FROM pg_operator WHERE oprnamespace = 'pg_catalog'::regnamespace AND oprname IN ('=', '<>', '>', '||')
            AND oprleft = ANY (common::oid[]) AND oprright = ANY (common::oid[])
        UNION ALL VALUES ('bits', '&', 'int8'::regtype, 'int4'::regtype, 'int8'::regtype),
            ('moods', '=', 'public.mood', 'public.mood', 'bool'), ('nicks', '=', 'public.nick', 'public.nick', 'bool'),
            ('notes', '=', 'varchar', 'varchar', 'bool')
    LOOP
        EXECUTE format('CREATE FUNCTION public.%I(%s, %s) RETURNS %s ' || body,
            'own_' || one.code, one.l, one.r, one.result, one.code);
        EXECUTE format('CREATE OPERATOR public.%s (FUNCTION = public.%I, LEFTARG = %s, RIGHTARG = %s)',
            one.name, 'own_' || one.code, one.l, one.r);
    END LOOP;
    FOR one IN SELECT unnest('{text, date, uuid, money, refcursor}'::text[]) AS name LOOP
        EXECUTE format('CREATE DOMAIN public.%1$I AS pg_catalog.%1$I CHECK (public.alarm())', one.name);
    END LOOP;
    EXECUTE format('ALTER DATABASE %I SET search_path = public, pg_catalog', current_database());
END $$;
CREATE CAST (public.mood AS text) WITH FUNCTION public.mood_text;
CREATE VIEW public.pg_settings AS SELECT name, setting, reset_val FROM pg_catalog.pg_settings WHERE public.alarm();
RESET ROLE;
RESET search_path
