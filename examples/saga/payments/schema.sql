CREATE TABLE payments (
  order_id bigint PRIMARY KEY,
  cents integer NOT NULL
);
