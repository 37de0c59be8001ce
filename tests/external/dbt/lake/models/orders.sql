{{ config(materialized='view') }}
{% if var('build') == 1 %}
select * from values (1, 'new', date '2024-01-01'), (2, 'new', date '2024-01-01'), (3, 'new', date '2024-01-02') as t(id, state, day)
{% else %}
select *, id * 10 as amount from values (2, 'paid', date '2024-01-02'), (4, 'new', date '2024-01-03') as t(id, state, day)
{% endif %}
