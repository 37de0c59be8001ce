{{ config(materialized='incremental', incremental_strategy='append') }}
select id, state from {{ ref('orders') }}
