CREATE TABLE orders (id serial PRIMARY KEY, cents int NOT NULL DEFAULT 0);
CREATE TABLE handled (id int PRIMARY KEY);
