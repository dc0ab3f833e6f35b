CREATE TABLE payments (id text PRIMARY KEY, cents int NOT NULL);
CREATE TABLE settlements (id serial PRIMARY KEY, payments int NOT NULL, cents int NOT NULL);
