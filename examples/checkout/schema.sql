CREATE TABLE orders (id int PRIMARY KEY, state text NOT NULL, deadline timestamptz NOT NULL);
