{{ config(materialized='table', file_format='parquet') }}
select customer, sum(amount) as total from {{ ref('recent') }} group by customer
