shop:
  target: local
  outputs:
    local: {type: spark, method: session, host: unused, schema: shop}
    thrift:
      type: spark
      method: thrift
      host: localhost
      port: "{{ env_var('PORT') | int }}"
      auth: LDAP
      user: ada
      password: "{{ env_var('TOKEN') }}"
      schema: shop
      threads: 4
