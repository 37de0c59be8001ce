version: 2
models:
  - name: totals
    columns:
      - name: customer
        data_tests: [unique, not_null]
  - name: daily
    columns:
      - name: day
        data_tests: [unique]
