DROP KEYSPACE IF EXISTS test;
CREATE KEYSPACE test WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE test;
CREATE TABLE orders (shop int, id int, item text, price double, day date, PRIMARY KEY (shop, id));
CREATE TABLE notes (id int PRIMARY KEY, note text);
CREATE TABLE streamed (id int PRIMARY KEY, note text);
CREATE TYPE address (city text, zip int);
CREATE TABLE types (
    id int PRIMARY KEY, flag boolean, tiny tinyint, small smallint, big bigint, single float, wide double,
    amount decimal, huge varint, words text, bytes blob, day date, moment timestamp, uid uuid, host inet,
    numbers list<int>, tags set<text>, scores map<text, double>, home frozen<address>, former list<frozen<address>>,
    pair tuple<int, text>);
INSERT INTO types (
    id, flag, tiny, small, big, single, wide, amount, huge, words, bytes, day, moment, uid, host, numbers, tags, scores,
    home, former, pair)
VALUES (
    1, true, -128, 32767, -9223372036854775808, 1.5, NaN, 1234567890.125, 123456789012345678901234567890, 'é😀', 0x00ff,
    '1969-12-31', '2024-07-01 01:02:03.456+0000', 01234567-89ab-4def-8123-456789abcdef, '127.0.0.1', [3, 1, 3],
    {'a', 'b'}, {'a': 1.5}, {city: 'Oslo', zip: 150}, [{city: 'Lima'}], (1, 'one'));
INSERT INTO types (id) VALUES (2);
