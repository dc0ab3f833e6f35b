CREATE TABLE tickets (id text PRIMARY KEY, team text NOT NULL);
