-- One history in the tables of five event stores. Five events share each time, and the rows are shuffled.
CREATE TABLE sample AS
SELECT n, lpad(to_hex(n), 32, '0')::uuid AS id, 'order-' || n % 7 AS stream, n / 7 AS version,
  timestamp '2015-01-01 00:00:00.123456' + n / 5 * interval '1 day' AS utc,
  jsonb_build_object('note', E'27" screen,\n' || n) AS data, jsonb_build_object('user', n) AS meta
FROM generate_series(0, 59) n ORDER BY md5(n::text);

CREATE FUNCTION bytes(jsonb) RETURNS bytea LANGUAGE sql AS $$ SELECT convert_to($1::text, 'UTF8') $$;

-- Marten, which fills gaps in its sequence with tombstones.
CREATE TABLE mt_events AS
SELECT n + 1 AS seq_id, id, stream AS stream_id, version + 1 AS version, data, 'Changed' AS type,
  utc AT TIME ZONE 'UTC' AS timestamp, '*DEFAULT*' AS tenant_id, 'Shop.Changed, Shop' AS mt_dotnet_type,
  meta AS headers, false AS is_archived
FROM sample;
INSERT INTO mt_events (seq_id, type) VALUES (61, 'tombstone');

-- Message DB
CREATE SCHEMA message_store;
CREATE TABLE message_store.messages AS
SELECT id, stream AS stream_name, 'Changed' AS type, version AS position, n + 1 AS global_position, data,
  meta AS metadata, utc AS time
FROM sample;

-- Axon, with two application instances that allocate the global index in blocks.
CREATE TABLE domain_event_entry AS
SELECT n + n / 5 % 2 * 100 AS global_index, id::text AS event_identifier, stream AS aggregate_identifier,
  version AS sequence_number, 'Order' AS type, 'Changed' AS payload_type, NULL::text AS payload_revision,
  to_char(utc, 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') AS time_stamp,
  lo_from_bytea(0, bytes(data)) AS payload, lo_from_bytea(0, bytes(meta)) AS meta_data
FROM sample;

-- Commanded, where each event is also in $all and in a stream of links.
CREATE TABLE streams AS
SELECT n % 7 + 1 AS stream_id, stream AS stream_uuid FROM sample UNION VALUES (0, '$all'), (9, 'links');
CREATE TABLE events AS
SELECT id AS event_id, 'Changed' AS event_type, NULL::uuid AS causation_id, id AS correlation_id,
  bytes(data) AS data, bytes(meta) AS metadata, utc AT TIME ZONE 'UTC' AS created_at
FROM sample;
CREATE TABLE stream_events AS
SELECT id AS event_id, place.*, n % 7 + 1 AS original_stream_id, version + 1 AS original_stream_version
FROM sample, LATERAL (VALUES (n % 7 + 1, version + 1), (0, n + 1), (9, n + 1)) place (stream_id, stream_version);

-- Rails Event Store, with links and without positions.
CREATE TABLE event_store_events AS
SELECT n + 1 AS id, id AS event_id, 'Changed' AS event_type, bytes(meta) AS metadata, bytes(data) AS data,
  utc AS created_at, NULL::timestamp AS valid_at
FROM sample;
CREATE TABLE event_store_events_in_streams AS
SELECT place.*, NULL::int AS position, sample.id AS event_id, utc AS created_at
FROM sample, LATERAL (VALUES (2 * n, stream), (2 * n + 1, 'links')) place (id, stream);
