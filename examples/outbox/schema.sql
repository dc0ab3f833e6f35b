CREATE TABLE orders (
  id bigint PRIMARY KEY,
  customer text NOT NULL,
  cents integer NOT NULL
);

-- The columns that Debezium's outbox event router expects.
CREATE TABLE outbox (
  id uuid PRIMARY KEY,
  aggregatetype text NOT NULL,
  aggregateid text NOT NULL,
  type text NOT NULL,
  payload jsonb NOT NULL
);

-- The slot keeps every change from now on, also while Debezium is not running.
CREATE PUBLICATION outbox FOR TABLE outbox;
SELECT pg_create_logical_replication_slot('outbox', 'pgoutput');
