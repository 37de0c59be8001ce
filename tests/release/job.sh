#!/bin/bash
# What every installed sparkc must do. It runs in a clean system without a network, with sparkc on PATH, in a directory
# that has job.sql, ui.crt and ui.key. The output is compared.
set -euo pipefail
export SPARK_LOCAL_IP=127.0.0.1 HOME=$PWD STATE_DIRECTORY=$PWD AWS_EC2_METADATA_DISABLED=true NO_GCE_CHECK=true
sparkc --version
sparkc sql -S -f job.sql

printf 'spark.sparkc.ui.tls.%s\n' 'certificateFile ui.crt' 'keyFile ui.key' >tls.conf
sparkc master --host 127.0.0.1 --properties-file tls.conf >&2 &
until (: </dev/tcp/127.0.0.1/7077) 2>/dev/null; do
    kill -0 $!
    sleep 0.1
done
sparkc worker --host 127.0.0.1 --cores 2 --memory 2g --work-dir work spark://127.0.0.1:7077 >&2 &
sparkc sql -S --master spark://127.0.0.1:7077 --executor-cores 1 -e 'SELECT count(DISTINCT id % 7) FROM range(0, 1000, 1, 4)'

# curl and OpenSSL read from libmicrohttpd and GnuTLS.
sparkc sql -S --conf spark.sparkc.storage.caFile=ui.crt -e 'SELECT * FROM text.`https://127.0.0.1:8080/healthz`'
