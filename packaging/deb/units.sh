#!/bin/bash
# Installs the package under a running systemd and uses its units as the manual says. boot.sh runs it in a container.
set -Eeuo pipefail
[ "$(systemd-detect-virt --container)" = systemd-nspawn ] || { echo "this script changes the system: run boot.sh"; exit 1; }
export DEBIAN_FRONTEND=noninteractive PYTHONPATH=/opt/pyspark HOME=/root
MASTER=spark://127.0.0.1:7077

trap '[ $BASH_SUBSHELL != 0 ] || { echo "not ok $step: line $LINENO: $BASH_COMMAND"; journalctl -n 80 -u "sparkc*"; }' ERR

fails() { if "$@"; then return 1; fi; }
equal() { [ "$1" = "$2" ] || { echo "expected '$2', got '$1'"; return 1; }; }
property() { systemctl show --value -p "$2" "$1"; }
page_has() { get "$1" 2>/dev/null | grep "$2" >/dev/null; }
processes_of() { find /proc -mindepth 1 -maxdepth 1 -user "$1" -printf '%f\n' 2>/dev/null || true; }
has_no_process() { [ -z "$(processes_of "$1")" ]; }
has_restarted() { [ "$(property "$1" NRestarts) $(property "$1" ActiveState)" = "$2 active" ]; }
sql() { timeout 300 sparkc sql -S --master $MASTER --executor-memory 512m --executor-cores 1 "$@"; }

get() {
    python3 - "$1" "${TOKEN:-$(sparkc token)}" <<'PY'
import sys
from urllib.request import Request, urlopen

print(urlopen(Request(sys.argv[1], headers={"Authorization": f"Bearer {sys.argv[2]}"}), timeout=300).read().decode())
PY
}

await() {
    local deadline=$((SECONDS + 300))
    until "$@"; do
        [ $SECONDS -lt $deadline ] || return 1
        sleep 0.3
    done
}

shuffle_works() {
    await page_has http://127.0.0.1:8080/json '"aliveworkers" : 1'
    equal "$(sql -e 'SELECT count(*) FROM (SELECT /*+ REPARTITION(4) */ DISTINCT id % 1000 FROM range(99999))')" 1000
}

installing_starts_nothing() {
    apt-get install -yq --no-install-recommends /root/sparkc.deb >apt.log 2>&1 || { tail -30 apt.log; return 1; }
    equal "$(systemctl list-units --state=active --no-legend 'sparkc*')" ""
    equal "$(systemctl list-unit-files --state=enabled --no-legend 'sparkc*' || true)" ""
}

master_and_worker_run_a_query() {
    printf 'SPARK_WORKER_CORES=2\nSPARK_WORKER_MEMORY=2g\n' >>/etc/default/sparkc
    systemctl -q enable --now sparkc-master sparkc-worker
    shuffle_works
    equal "$(stat -c '%U %a' /var/lib/sparkc/cluster.key)" "sparkc 600"
    equal "$(sparkc members --master $MASTER | grep -c ' alive ')" 2
}

executors_run_as_their_own_user() {
    equal "$(sql -e "SELECT TRANSFORM (id) USING 'id -un' AS (name STRING) FROM range(0, 1, 1, 1)")" sparkc-exec
    fails sql -e 'SELECT * FROM text.`/var/lib/sparkc/cluster.key`' 2>denied.log
    grep -q 'Permission denied' denied.log
}

executors_write_a_table() {
    install -d -g sparkc-exec -m 2770 /srv/warehouse
    local table="CREATE TABLE t PARTITIONED BY (p) AS SELECT id, id % 3 AS p FROM range(100)"
    equal "$(umask 007 && sql -c spark.sql.warehouse.dir=/srv/warehouse -e "$table; SELECT sum(id) FROM t")" 4950
}

the_launcher_loads_ebpf_programs() {
    [ -e /sys/kernel/btf/vmlinux ] || return 0
    page_has http://127.0.0.1:8081/metrics '^sparkc_ebpf_program_up.* 1$'
}

pyspark_and_machine_learning_work() {
    dpkg-query -W -f '${Depends}\n' sparkc >depends.txt
    grep -q libopenblas depends.txt
    grep -q liblapacke depends.txt
    cat >fit.py <<'PY'
from pyspark.ml.feature import PCA, VectorAssembler
from pyspark.ml.regression import LinearRegression
from pyspark.sql import SparkSession, functions as F

rows = SparkSession.builder.getOrCreate().range(50).selectExpr("id AS a", "id * id % 7 AS b")
rows = rows.withColumn("label", F.udf(lambda a, b: 2.0 * a - 3 * b + 1, "double")("a", "b"))
rows = VectorAssembler(inputCols=["a", "b"], outputCol="features").transform(rows)
line = LinearRegression(solver="normal").fit(rows)
variance = PCA(k=2, inputCol="features", outputCol="rotated").fit(rows).explainedVariance
print(*(round(float(x), 6) for x in (*line.coefficients, line.intercept, sum(variance))))
PY
    equal "$(sparkc submit --master $MASTER --executor-memory 1g -c spark.executorEnv.PYTHONPATH=/opt/pyspark fit.py)" \
        "2.0 -3.0 1.0 1.0"
}

reloading_keeps_the_processes() {
    local before=$(property sparkc-master MainPID)/$(property sparkc-worker MainPID)
    systemctl reload sparkc-master sparkc-worker
    shuffle_works
    equal "$(property sparkc-master MainPID)/$(property sparkc-worker MainPID)" "$before"
}

an_application_outlives_restarts() {
    coproc SHELL_PROCESS { sql 2>application.log; }
    local unit row pid=$SHELL_PROCESS_PID input=${SHELL_PROCESS[1]}
    for unit in "" sparkc-master sparkc-worker sparkc-launcher.socket; do
        [ -z "$unit" ] || systemctl restart "$unit"
        echo 'SELECT sum(id) FROM range(1000000);' >&"$input"
        read -r -t 300 row <&"${SHELL_PROCESS[0]}"
        equal "$row" 499999500000
    done
    exec {input}>&-
    wait "$pid"
}

killed_services_come_back() {
    local unit
    for unit in sparkc-master sparkc-worker; do
        kill -KILL "$(property $unit MainPID)"
        await has_restarted $unit 1
        shuffle_works
    done
    systemctl kill -s KILL 'sparkc-launcher@*.service'
    shuffle_works
    systemctl reset-failed 'sparkc-launcher@*.service'
}

the_watchdog_restarts_a_frozen_master_only() {
    local worker=$(property sparkc-worker MainPID)
    kill -STOP "$(property sparkc-master MainPID)"
    await has_restarted sparkc-master 2
    shuffle_works
    equal "$(property sparkc-worker MainPID)" "$worker"
}

the_masters_socket_starts_it() {
    systemctl stop sparkc-master
    systemctl start sparkc-master.socket
    shuffle_works
    systemctl restart sparkc-master
    shuffle_works
}

connect_serves_clients_with_its_token() {
    local token=$(cat /proc/sys/kernel/random/uuid)
    echo "SPARK_CONNECT_AUTHENTICATE_TOKEN=$token" | install -m 600 /dev/stdin /etc/sparkc/connect.env
    systemctl -q enable --now sparkc-connect
    cat >client.py <<'PY'
from pyspark.sql import SparkSession

spark = SparkSession.builder.remote("sc://localhost:15002").getOrCreate()
spark.range(7).write.mode("overwrite").parquet("seven")
print(spark.read.parquet("seven").count())
PY
    equal "$(SPARK_CONNECT_AUTHENTICATE_TOKEN=$token python3 client.py)" 7
    fails python3 client.py 2>refused.log
    grep -q UNAUTHENTICATED refused.log
    systemctl restart sparkc-connect
    equal "$(SPARK_CONNECT_AUTHENTICATE_TOKEN=$token python3 client.py)" 7
}

the_thrift_server_serves_named_users() {
    sed -i 's/^#spark.sparkc.usersFile/spark.sparkc.usersFile/' /etc/sparkc/spark-defaults.conf
    local token=$(sparkc token --user ada)
    systemctl -q enable --now sparkc-thriftserver
    cat >client.py <<'PY'
import sys

from pyhive import hive

cursor = hive.connect("localhost", username="ada", password=sys.argv[1], auth="CUSTOM").cursor()
cursor.execute("CREATE TABLE IF NOT EXISTS creator USING parquet AS SELECT current_user() AS name")
cursor.execute("SELECT * FROM creator")
print(*cursor.fetchone())
PY
    equal "$(python3 client.py "$token")" ada
    systemctl restart sparkc-thriftserver
    equal "$(python3 client.py "$token")" ada
    sparkc token --revoke ada
    fails python3 client.py "$token" 2>refused.log
    grep -q AUTHENTICATION_FAILED refused.log
}

the_history_server_shows_a_logged_application() {
    install -d -m 3777 -g sparkc-history /var/log/spark-events
    sed -i -E 's/^#(spark.(eventLog|history))/\1/' /etc/sparkc/spark-defaults.conf
    echo "spark.history.fs.update.interval 1s" >>/etc/sparkc/spark-defaults.conf
    systemctl -q enable --now sparkc-history
    equal "$(sql --name logged -e 'SELECT 1')" 1
    local -x TOKEN=$(sparkc token --key-file /var/lib/sparkc-history/cluster.key)
    await page_has http://127.0.0.1:18080/api/v1/applications '"logged"'
    systemctl reload sparkc-history
    systemctl restart sparkc-history
    await page_has http://127.0.0.1:18080/api/v1/applications '"logged"'
}

the_master_leads_with_a_recovery_directory() {
    printf 'spark.deploy.recoveryMode FILESYSTEM\nspark.deploy.recoveryDirectory /var/lib/sparkc/recovery\n' \
        >>/etc/sparkc/spark-defaults.conf
    systemctl restart sparkc-master
    shuffle_works
    [[ $(property sparkc-master StatusText) = leader* ]]
}

an_upgrade_restarts_what_runs() {
    local before=$(property sparkc-worker MainPID)
    dpkg -i /root/sparkc.deb >apt.log 2>&1 || { tail -30 apt.log; return 1; }
    fails equal "$(property sparkc-worker MainPID)" "$before" >/dev/null
    shuffle_works
    equal "$(systemctl is-active sparkc-{master,worker,connect,thriftserver,history} | sort -u)" active
}

stopping_leaves_no_process() {
    local unit user
    sql -e "SELECT TRANSFORM (id) USING 'sleep 600' FROM range(1)" >/dev/null 2>&1 &
    await fails has_no_process sparkc-exec
    systemctl stop sparkc-master.socket
    for unit in sparkc-worker sparkc-master sparkc-connect sparkc-thriftserver sparkc-history; do
        systemctl stop $unit
        equal "$unit $(property $unit Result)" "$unit success"
    done
    for user in sparkc sparkc-exec sparkc-connect sparkc-thrift sparkc-history; do
        await has_no_process $user
    done
    equal "$(systemctl list-units --state=failed --no-legend 'sparkc*')" ""
    equal "$(find /var/lib/sparkc/work -path '*/storage-*/app-*')" ""
}

purging_stops_and_removes_everything() {
    systemctl start sparkc-master sparkc-worker sparkc-connect sparkc-thriftserver sparkc-history
    apt-get purge -yq sparkc >apt.log 2>&1 || { tail -30 apt.log; return 1; }
    equal "$(systemctl list-units --state=active --no-legend 'sparkc*')" ""
    equal "$(find /etc/systemd /etc/default /var/lib -maxdepth 3 -name '*sparkc*' -not -name sparkc-connect -not -name sparkc-thrift)" ""
}

for step in installing_starts_nothing master_and_worker_run_a_query executors_run_as_their_own_user \
    executors_write_a_table the_launcher_loads_ebpf_programs pyspark_and_machine_learning_work \
    reloading_keeps_the_processes an_application_outlives_restarts killed_services_come_back \
    the_watchdog_restarts_a_frozen_master_only the_masters_socket_starts_it connect_serves_clients_with_its_token \
    the_thrift_server_serves_named_users the_history_server_shows_a_logged_application \
    the_master_leads_with_a_recovery_directory an_upgrade_restarts_what_runs stopping_leaves_no_process \
    purging_stops_and_removes_everything; do
    $step
    echo "ok ${step//_/ }"
done
echo "all units work"
