CREATE TABLE logins (id text PRIMARY KEY, name text NOT NULL);
