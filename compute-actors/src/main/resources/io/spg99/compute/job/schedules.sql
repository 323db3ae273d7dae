-- The meaning of schedules. These functions read no table.

CREATE FUNCTION cron_internal.refuse_schedule(schedule text, reason text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RAISE invalid_parameter_value USING
        MESSAGE = format('invalid schedule: %s: %s', left(schedule, 200), reason),
        HINT = 'Write minute, hour, day of month, month and day of week, as in ''30 3 * * 6'', '
            'or an interval from ''1 second'' to ''59 seconds''.';
END $$;

-- Returns the values that one field allows. The last day of a month is 32, and Sunday is 0.
CREATE FUNCTION cron_internal.field_values(schedule text, field text, label text, low int, high int, names text[])
RETURNS int[] LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    item text;
    parts text[];
    bounds int[];
    step int;
    allowed int[] := '{}';
BEGIN
    FOREACH item IN ARRAY string_to_array(field, ',') LOOP
        IF item = '$' AND label = 'day of month' THEN
            allowed := allowed || 32;
            CONTINUE;
        END IF;
        parts := regexp_match(item, '^(?:[*]|([0-9]{1,9}|[a-z]+)(?:-([0-9]{1,9}|[a-z]+))?)(?:/([0-9]{1,9}))?$');
        IF parts IS NULL THEN
            PERFORM cron_internal.refuse_schedule(schedule, format('the %s "%s" is no number, range or step', label, left(item, 40)));
        END IF;
        step := coalesce(parts[3]::int, 1);
        bounds := ARRAY[low, high];
        FOR i IN 1..2 LOOP
            CONTINUE WHEN parts[i] IS NULL;
            bounds[i] := CASE WHEN parts[i] ~ '^[0-9]' THEN parts[i]::int ELSE
                (SELECT low + place - 1 FROM unnest(names) WITH ORDINALITY named (word, place)
                 WHERE length(parts[i]) >= 3 AND starts_with(word, parts[i])) END;
            IF bounds[i] IS NULL OR bounds[i] NOT BETWEEN low AND high THEN
                PERFORM cron_internal.refuse_schedule(
                    schedule, format('the %s "%s" is not between %s and %s', label, left(parts[i], 40), low, high));
            END IF;
        END LOOP;
        IF parts[1] IS NOT NULL AND parts[2] IS NULL AND parts[3] IS NULL THEN
            bounds[2] := bounds[1];
        ELSIF label = 'day of week' AND bounds[1] > 0 AND bounds[2] = 0 THEN
            bounds[2] := 7; -- as in FRI-SUN
        END IF;
        IF step = 0 THEN
            PERFORM cron_internal.refuse_schedule(schedule, format('the %s "%s" has a step of 0', label, item));
        ELSIF bounds[1] > bounds[2] THEN
            PERFORM cron_internal.refuse_schedule(schedule, format('the %s "%s" ends before it begins', label, item));
        END IF;
        allowed := allowed || ARRAY(
            SELECT CASE WHEN label = 'day of week' THEN n % 7 ELSE n END FROM generate_series(bounds[1], bounds[2], step) n);
    END LOOP;
    RETURN ARRAY(SELECT DISTINCT n FROM unnest(allowed) n ORDER BY 1);
END $$;

-- Returns either seconds or the five fields. If either_day is true, a day must match only one of its two fields.
CREATE FUNCTION cron_internal.parse_schedule(schedule text, OUT seconds int, OUT minutes int[], OUT hours int[],
    OUT days int[], OUT months int[], OUT weekdays int[], OUT either_day boolean)
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    written text;
    fields text[];
BEGIN
    IF length(schedule) > 1000 THEN
        PERFORM cron_internal.refuse_schedule(schedule, 'it has more than 1000 characters');
    END IF;
    written := btrim(regexp_replace(lower(schedule COLLATE "C"), '[[:space:]' || chr(160) || ']+', ' ', 'g'));
    IF written ~ '^[0-9]{1,9} ?seconds?$' THEN
        seconds := substring(written FROM '^[0-9]+');
        IF seconds NOT BETWEEN 1 AND 59 THEN
            PERFORM cron_internal.refuse_schedule(schedule, 'the seconds are not between 1 and 59');
        END IF;
        RETURN;
    ELSIF written IN ('@reboot', '@restart') THEN
        RAISE feature_not_supported USING
            MESSAGE = format('the schedule %s is not supported', written),
            HINT = 'The server starts at each wake of the database. Choose a time, such as ''@hourly''.';
    END IF;
    fields := string_to_array(CASE written
        WHEN '@hourly' THEN '0 * * * *'
        WHEN '@daily' THEN '0 0 * * *'
        WHEN '@midnight' THEN '0 0 * * *'
        WHEN '@weekly' THEN '0 0 * * 0'
        WHEN '@monthly' THEN '0 0 1 * *'
        WHEN '@yearly' THEN '0 0 1 1 *'
        WHEN '@annually' THEN '0 0 1 1 *'
        ELSE written END, ' ');
    IF cardinality(fields) <> 5 THEN
        PERFORM cron_internal.refuse_schedule(schedule, format('it needs 5 fields, and has %s', cardinality(fields)));
    END IF;
    minutes := cron_internal.field_values(schedule, fields[1], 'minute', 0, 59, '{}'::text[]);
    hours := cron_internal.field_values(schedule, fields[2], 'hour', 0, 23, '{}'::text[]);
    days := cron_internal.field_values(schedule, fields[3], 'day of month', 1, 31, '{}'::text[]);
    months := cron_internal.field_values(schedule, fields[4], 'month', 1, 12,
        '{january,february,march,april,may,june,july,august,september,october,november,december}'::text[]);
    weekdays := cron_internal.field_values(schedule, fields[5], 'day of week', 0, 7,
        '{sunday,monday,tuesday,wednesday,thursday,friday,saturday}'::text[]);
    either_day := NOT starts_with(fields[3], '*') AND NOT starts_with(fields[5], '*');
    IF NOT either_day AND NOT EXISTS (
        SELECT FROM unnest(months) m, unnest(days) d
        WHERE d = 32 OR d <= ('{31,29,31,30,31,30,31,31,30,31,30,31}'::int[])[m])
    THEN
        PERFORM cron_internal.refuse_schedule(
            schedule, format('it is never due, because the day of month "%s" is not in the month "%s"', fields[3], fields[4]));
    END IF;
END $$;

CREATE FUNCTION cron_internal.time_zone() RETURNS text LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
    SELECT coalesce(nullif(current_setting('cron.timezone', true), ''), 'GMT')
$$;

-- Returns the first due time after a moment.
--
-- A local time that daylight saving skips or repeats is due once: as much later as the clock has jumped, or the first
-- time. A schedule for all hours follows the clock instead, because it would otherwise pause for an hour in autumn.
CREATE FUNCTION cron_internal.next_time(schedule text, after timestamptz, zone text DEFAULT cron_internal.time_zone())
RETURNS timestamptz LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp SET timezone = 'UTC' AS $$
DECLARE
    s record := cron_internal.parse_schedule(schedule);
    earliest timestamp;
    today date;
    on_day boolean;
    on_weekday boolean;
    offset_before interval;
    offset_after interval;
    found_time timestamptz;
BEGIN
    IF s.seconds IS NOT NULL THEN
        RETURN after + s.seconds * interval '1 second';
    END IF;
    -- AT TIME ZONE would take a name such as CET for an abbreviation, which has no daylight saving.
    PERFORM set_config('timezone', zone, true);
    earliest := after::timestamp - interval '3 hours';
    -- February 29 can take 40 years to fall on a certain day of the week.
    FOR days_ahead IN 0..41 * 366 LOOP
        today := earliest::date + days_ahead;
        CONTINUE WHEN extract(month FROM today)::int <> ALL (s.months);
        on_day := extract(day FROM today)::int = ANY (s.days) OR (32 = ANY (s.days) AND extract(day FROM today + 1) = 1);
        on_weekday := extract(dow FROM today)::int = ANY (s.weekdays);
        CONTINUE WHEN NOT (on_day AND on_weekday) AND NOT (s.either_day AND (on_day OR on_weekday));
        offset_before := extract(timezone FROM (today - 1)::timestamptz) * interval '1 second';
        offset_after := extract(timezone FROM (today + 2)::timestamptz) * interval '1 second';
        SELECT min(due) INTO found_time
        FROM unnest(s.hours) h, unnest(s.minutes) m,
            LATERAL (SELECT today + make_time(h, m, 0)) l (wall),
            LATERAL (SELECT (wall - offset_before) AT TIME ZONE 'UTC', (wall - offset_after) AT TIME ZONE 'UTC') t (early, late),
            LATERAL (VALUES
                (early, early::timestamp = wall OR (late::timestamp <> wall AND cardinality(s.hours) < 24)),
                (late, late::timestamp = wall AND (early::timestamp <> wall OR cardinality(s.hours) = 24))) c (due, counts)
        WHERE wall > earliest AND counts AND due > after;
        EXIT WHEN found_time IS NOT NULL;
    END LOOP;
    RETURN found_time;
END $$;
