CREATE TABLE entries (
  id INTEGER PRIMARY KEY,
  order_id INTEGER NOT NULL,
  customer TEXT NOT NULL,
  cents INTEGER NOT NULL,
  booked_at TEXT NOT NULL DEFAULT CURRENT_TIMESTAMP
);

-- The offset of the next record that is not booked yet.
CREATE TABLE positions (partition INTEGER PRIMARY KEY, next INTEGER NOT NULL);
