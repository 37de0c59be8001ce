DROP SCHEMA IF EXISTS shop CASCADE;
DROP SCHEMA public CASCADE;
CREATE SCHEMA public;
CREATE TABLE keyed (id int PRIMARY KEY, note text);
INSERT INTO keyed VALUES (0, 'old');
CREATE TABLE native (
    id int, uid uuid, document jsonb, host inet, code char(3), name varchar(5), amount numeric, zoned timestamptz,
    plain timestamp, span interval, flag bit(1), words text[], grid int[][], amounts numeric(5, 2)[]);
INSERT INTO native VALUES (
    1, '01234567-89ab-4def-8123-456789abcdef', '{"a": [1]}', '127.0.0.1', 'a', 'é', 1.25, '2024-07-01 01:02:03.456789Z',
    '2024-07-01 01:02:03', '1 day', '1', '{a,NULL,""}', '{{1,2},{3,4}}', '{1.5,NULL}');
INSERT INTO native (id) VALUES (2);
