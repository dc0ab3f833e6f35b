CREATE TABLE orders (
  id bigint PRIMARY KEY,
  customer text NOT NULL,
  cents integer NOT NULL,
  -- new, placed, shipped. A new order is still to be sent to Kafka.
  status text NOT NULL DEFAULT 'new'
);
