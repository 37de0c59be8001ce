{% snapshot by_time %}
{{ config(unique_key='id', strategy='timestamp', updated_at='changed') }}
select id, state, timestamp(day) as changed from {{ ref('orders') }}
{% endsnapshot %}

{% snapshot by_value %}
{{ config(unique_key='id', strategy='check', check_cols=['state']) }}
select id, state from {{ ref('orders') }}
{% endsnapshot %}
