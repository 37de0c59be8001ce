{{ config(materialized='view') }}
select id from {{ ref('merged') }} where state = 'new'
