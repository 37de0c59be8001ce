name: lake
version: "1.0"
profile: shop
flags:
  send_anonymous_usage_stats: false
models:
  +file_format: "{{ env_var('FORMAT') }}"
snapshots:
  +file_format: "{{ env_var('FORMAT') }}"
