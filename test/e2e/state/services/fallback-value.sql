CREATE TABLE invoices (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  sale_id text UNIQUE NOT NULL,
  net int NOT NULL,
  tax numeric NOT NULL
);
