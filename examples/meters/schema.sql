CREATE TABLE readings (id int PRIMARY KEY, meter text NOT NULL, second int NOT NULL, late boolean NOT NULL);
CREATE TABLE totals (meter text, minute int, units int NOT NULL, PRIMARY KEY (meter, minute));
