--
-- PostgreSQL database dump
--

\restrict gQBUlEzoEqMEinl8BTtbZMrhPzmZHLU2PotTzB0rXklZCVvlKdj80G3gkbEzLSu

-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: my shop; Type: DATABASE; Schema: -; Owner: app
--

CREATE DATABASE "my shop" WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C.UTF-8';


ALTER DATABASE "my shop" OWNER TO app;

\unrestrict gQBUlEzoEqMEinl8BTtbZMrhPzmZHLU2PotTzB0rXklZCVvlKdj80G3gkbEzLSu
\encoding SQL_ASCII
\connect -reuse-previous=on "dbname='my shop'"
\restrict gQBUlEzoEqMEinl8BTtbZMrhPzmZHLU2PotTzB0rXklZCVvlKdj80G3gkbEzLSu

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: DATABASE "my shop"; Type: COMMENT; Schema: -; Owner: app
--

COMMENT ON DATABASE "my shop" IS 'x';


--
-- Name: my shop; Type: DATABASE PROPERTIES; Schema: -; Owner: app
--

ALTER DATABASE "my shop" SET lock_timeout TO '5s';


\unrestrict gQBUlEzoEqMEinl8BTtbZMrhPzmZHLU2PotTzB0rXklZCVvlKdj80G3gkbEzLSu
\encoding SQL_ASCII
\connect -reuse-previous=on "dbname='my shop'"
\restrict gQBUlEzoEqMEinl8BTtbZMrhPzmZHLU2PotTzB0rXklZCVvlKdj80G3gkbEzLSu

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: rates; Type: TABLE; Schema: public; Owner: app
--

CREATE TABLE public.rates (
    id integer NOT NULL,
    name text
);


ALTER TABLE public.rates OWNER TO app;

--
-- Name: rates_id_seq; Type: SEQUENCE; Schema: public; Owner: app
--

CREATE SEQUENCE public.rates_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


ALTER TABLE public.rates_id_seq OWNER TO app;

--
-- Name: rates_id_seq; Type: SEQUENCE OWNED BY; Schema: public; Owner: app
--

ALTER SEQUENCE public.rates_id_seq OWNED BY public.rates.id;


--
-- Name: rates id; Type: DEFAULT; Schema: public; Owner: app
--

ALTER TABLE ONLY public.rates ALTER COLUMN id SET DEFAULT nextval('public.rates_id_seq'::regclass);


--
-- Data for Name: rates; Type: TABLE DATA; Schema: public; Owner: app
--

COPY public.rates (id, name) FROM stdin;
1	it's; é\t\n\\.
2	\N
3	drop database a;
\.


--
-- Name: rates_id_seq; Type: SEQUENCE SET; Schema: public; Owner: app
--

SELECT pg_catalog.setval('public.rates_id_seq', 3, true);


--
-- Name: rates rates_pkey; Type: CONSTRAINT; Schema: public; Owner: app
--

ALTER TABLE ONLY public.rates
    ADD CONSTRAINT rates_pkey PRIMARY KEY (id);


--
-- Name: DATABASE "my shop"; Type: ACL; Schema: -; Owner: app
--

REVOKE CONNECT,TEMPORARY ON DATABASE "my shop" FROM PUBLIC;


--
-- Name: TABLE rates; Type: ACL; Schema: public; Owner: app
--

GRANT SELECT ON TABLE public.rates TO "Read Only";


--
-- PostgreSQL database dump complete
--

\unrestrict gQBUlEzoEqMEinl8BTtbZMrhPzmZHLU2PotTzB0rXklZCVvlKdj80G3gkbEzLSu

