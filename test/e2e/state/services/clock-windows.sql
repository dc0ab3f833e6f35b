CREATE TABLE views (id text PRIMARY KEY);
CREATE TABLE windows (began_at timestamptz, page text, views int, seconds int, PRIMARY KEY (began_at, page));
CREATE TABLE minutes (minute timestamptz PRIMARY KEY, views int NOT NULL);
