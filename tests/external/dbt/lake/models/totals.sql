{{ config(materialized='table') }}
select state, count(*) as orders from {{ ref('merged') }} group by state
