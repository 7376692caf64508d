-- One history behind the tables of five event stores. Five events share each time, and the rows are shuffled.
CREATE FUNCTION bytes(jsonb) RETURNS bytea LANGUAGE sql AS $$ SELECT convert_to($1::text, 'UTF8') $$;

-- The last ten events are recent.
CREATE TABLE script AS
SELECT *, lo_from_bytea(0, bytes(data)) AS data_oid, lo_from_bytea(0, bytes(meta)) AS meta_oid FROM (
  SELECT n, lpad(to_hex(n), 32, '0')::uuid AS id, 'order-' || n % 7 AS stream, n / 7 AS version,
    CASE WHEN n < 50 THEN timestamp '2025-05-27 00:00:00.123456' + n / 5 * interval '1 day'
      ELSE now() AT TIME ZONE 'UTC' END AS utc,
    jsonb_build_object('note', E'27" gr\u00f6\u00dfe \u5ba2\u6237,\n' || n) AS data,
    jsonb_build_object('user', n) AS meta
  FROM generate_series(0, 59) n ORDER BY md5(n::text)) s;

-- The events that the application has written so far.
CREATE TABLE sample (LIKE script);

-- Marten, which fills gaps in its sequence with tombstones.
CREATE VIEW mt_events AS
SELECT n + 1 AS seq_id, id, stream AS stream_id, version + 1 AS version, data, 'Changed' AS type,
  utc AT TIME ZONE 'UTC' AS timestamp, '*DEFAULT*' AS tenant_id, 'Shop.Changed, Shop' AS mt_dotnet_type,
  meta AS headers, false AS is_archived, false AS is_skipped, NULL::bytea AS bdata
FROM sample
UNION ALL SELECT 0, NULL, NULL, NULL, NULL, 'tombstone', NULL, NULL, NULL, NULL, NULL, NULL, NULL;

-- Message DB
CREATE SCHEMA message_store;
CREATE VIEW message_store.messages AS
SELECT id, stream AS stream_name, 'Changed' AS type, version AS position, n + 1 AS global_position, data,
  meta AS metadata, utc AS time
FROM sample;

-- Axon, with two application instances that allocate the global index in blocks.
CREATE VIEW domain_event_entry AS
SELECT n + n / 5 % 2 * 100 AS global_index, id::text AS event_identifier, stream AS aggregate_identifier,
  version AS sequence_number, 'Order' AS type, 'Changed' AS payload_type, NULL::text AS payload_revision,
  to_char(utc, 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') AS time_stamp,
  data_oid AS payload, meta_oid AS meta_data
FROM sample;

-- Commanded, where each event is also in $all and in a stream of links.
CREATE VIEW streams AS
SELECT n % 7 + 1 AS stream_id, stream AS stream_uuid FROM sample UNION VALUES (0, '$all'), (9, 'links');
CREATE VIEW events AS
SELECT id AS event_id, 'Changed' AS event_type, NULL::uuid AS causation_id, id AS correlation_id,
  bytes(data) AS data, bytes(meta) AS metadata, utc AT TIME ZONE 'UTC' AS created_at
FROM sample;
CREATE VIEW stream_events AS
SELECT id AS event_id, place.*, n % 7 + 1 AS original_stream_id, version + 1 AS original_stream_version
FROM sample, LATERAL (VALUES (n % 7 + 1, version + 1), (0, n + 1), (9, n + 1)) place (stream_id, stream_version);

-- Rails Event Store, with links and without positions. The last writes leave event 0 with only its link.
CREATE VIEW event_store_events AS
SELECT n + 1 AS id, id AS event_id, 'Changed' AS event_type, bytes(meta) AS metadata, bytes(data) AS data,
  utc AS created_at, NULL::timestamp AS valid_at
FROM sample;
CREATE VIEW event_store_events_in_streams AS
SELECT place.*, NULL::int AS position, sample.id AS event_id, utc AS created_at
FROM sample, LATERAL (VALUES (2 * n, stream), (2 * n + 1, 'links')) place (id, stream)
WHERE place.id <> 0 OR (SELECT max(n) FROM sample) < 59;

-- Settings that an export must not depend on.
ALTER DATABASE postgres SET bytea_output = 'escape';
ALTER DATABASE postgres SET DateStyle = 'SQL, DMY';
ALTER DATABASE postgres SET TimeZone = 'Asia/Kolkata';
ALTER DATABASE postgres SET client_encoding = 'LATIN1';
ALTER DATABASE postgres SET search_path = public, pg_temp;
CREATE TABLE history (unrelated int);
