{{ config(materialized='view') }}
select * from {{ ref('orders') }} where day <= date '{{ var("until") }}'
