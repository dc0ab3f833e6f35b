CREATE TABLE ledger (
  seq serial,
  deposit_id text PRIMARY KEY,
  account text NOT NULL,
  cents int NOT NULL,
  booked_at timestamptz DEFAULT now()
);
CREATE TABLE balances (account text PRIMARY KEY, cents int NOT NULL);
