CREATE TABLE sales (id text PRIMARY KEY, shop text NOT NULL, cents int NOT NULL, is_counted boolean DEFAULT false);
CREATE TABLE shops (name text PRIMARY KEY, cents int NOT NULL);
CREATE TABLE snapshots (taken_at timestamptz DEFAULT now(), sales int NOT NULL);
