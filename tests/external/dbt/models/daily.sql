{{ config(materialized='incremental', incremental_strategy='append', file_format='parquet') }}
select day, count(*) as orders from {{ ref('recent') }}
{% if is_incremental() %} where day > (select max(day) from {{ this }}) {% endif %}
group by day
