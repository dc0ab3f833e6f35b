create database store;
use store;
create user 'shop'@'%' identified by 'secret';
create table readings (id int primary key);
create table counters (id int primary key, n int);
create table audits (id int auto_increment primary key);
create table settings (name varchar(20) primary key, size int as (length(name))) collate utf8mb4_0900_ai_ci;
insert into settings (name) values ('migrated');
create table things (
  id int auto_increment primary key,
  at timestamp(3) default current_timestamp(3),
  token char(36) default (uuid()),
  data json
);
create view total as select cast(sum(n) as signed) as n, (select count(*) from audits) as audits from counters;
create trigger audit after update on counters for each row begin if new.n = 1 then insert into audits values (); end if; end;
DELIMITER //
create procedure bump(which int) begin update counters set n = n + 1 where id = which; end //
DELIMITER ;
