CREATE TABLE invoices (
  id uuid PRIMARY KEY,
  order_id bigint NOT NULL,
  customer text NOT NULL,
  cents integer NOT NULL
);
