#!/bin/bash
# Installs the packages of a folder into a new Debian system below it, and tries them there: test.sh FOLDER PYSPARK-VENV WHEEL.
# The wheel goes first, while the system lacks the libraries that it bundles. Only root can.
set -euo pipefail
folder=$(realpath "$1")
root=$folder/root
[ "$(id -u)" = 0 ] || { echo "this test uses a chroot and requires root"; exit 1; }
end() {
    mountpoint -q "$root/proc" && umount "$root/proc"
    rm -rf --one-file-system "$root"
}
trap end EXIT
end
debootstrap --variant=minbase "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$root" "${MIRROR:-http://deb.debian.org/debian}" >"$folder/debootstrap.log"
mount -t proc proc "$root/proc"
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" # no service starts in here
chmod +x "$root/usr/sbin/policy-rc.d"
echo "127.0.0.1 localhost" >"$root/etc/hosts"
cp "$folder"/*sparkc*_*.deb "$3" "$root/tmp"
cp -r "$2"/lib/python3*/site-packages "$root/tmp/pyspark"
cat >"$root/tmp/try.sh" <<'TRY'
set -euxo pipefail
export DEBIAN_FRONTEND=noninteractive
trap 'kill $(jobs -rp) 2>/dev/null || true' EXIT
add() { apt-get install -yq --no-install-recommends "$@" >/tmp/apt.log || { tail -30 /tmp/apt.log; exit 1; }; }
fails() { if "$@"; then exit 1; fi; }
cat >/tmp/job.py <<'PY'
from pyspark.sql import SparkSession
rows = SparkSession.builder.getOrCreate().range(7)
print(rows.where("upper('ß') RLIKE '(?=S)S+' AND xpath_string('<a>b</a>', 'a') = 'b' AND sha2('a', 256) > ''").count())
PY
add python3-venv tzdata
fails grep -e '-dev$' < <(dpkg-query -W -f '${Package}\n')
python3 -m venv /tmp/venv
/tmp/venv/bin/pip install -q --no-index /tmp/sparkc-*.whl
[ "$(PYTHONPATH=/tmp/pyspark /tmp/venv/bin/sparkc submit /tmp/job.py)" = 7 ]
add /tmp/sparkc_*.deb /tmp/libsparkc-dev_*.deb gcc libc6-dev pkg-config
fails grep 'not found' < <(ldd /usr/bin/sparkc /usr/lib/*/libsparkc.so)
[ "$(stat -c '%U:%G %a' /var/lib/sparkc /var/lib/sparkc/work | tr '\n' ' ')" = 'sparkc:sparkc 711 sparkc:sparkc-exec 2770 ' ]
# Each library that is loaded on first use: ICU, PCRE2, OpenSSL, microhttpd
[ "$(sparkc sql -S -e "SELECT upper('straße'), 'abc' RLIKE 'b.'")" = "STRASSE	true" ]
[ "$(PYSPARK_PYTHON=/usr/bin/python3 PYTHONPATH=/tmp/pyspark /usr/lib/sparkc/bin/spark-submit /tmp/job.py)" = 7 ]
[ "$(/usr/lib/sparkc/bin/spark-sql -S -e 'SELECT 1')" = 1 ]
[ "$(echo 'print(spark.range(3).count())' | PYTHONPATH=/tmp/pyspark /usr/lib/sparkc/bin/pyspark)" = 3 ]
cat >/tmp/a.c <<'C'
#include <sparkc.h>
#include <stdio.h>
int main(void) { return puts(sparkc_version()) < 0; }
C
gcc -o /tmp/a /tmp/a.c $(pkg-config --cflags --libs sparkc)
sparkc version | grep -F "$(/tmp/a)"
# The services' commands, as systemd would run them
as() { setpriv --reuid "$1" --regid "$1" --init-groups env STATE_DIRECTORY=/var/lib/sparkc "${@:2}"; }
port=$((20000 + RANDOM % 10000))
start() { exec setpriv --reuid sparkc --regid sparkc --init-groups env STATE_DIRECTORY=/var/lib/sparkc sparkc "$@"; }
start master --port $port --webui-port 0 2>/tmp/master.log & master=$!
start worker --webui-port 0 --memory 1g spark://127.0.0.1:$port 2>/tmp/worker.log & worker=$!
for i in $(seq 100); do grep -q registered /tmp/worker.log && break; sleep 0.1; done
[ "$(stat -c '%U %a' /var/lib/sparkc/cluster.key)" = 'sparkc 600' ]
[ "$(as sparkc sparkc sql -S --master spark://127.0.0.1:$port --executor-memory 512m -e 'SELECT count(*) FROM range(1000)')" = 1000 ]
fails as sparkc-exec cat /var/lib/sparkc/cluster.key
grep -x 'ExecStart=/usr/bin/sparkc connect' /lib/systemd/system/sparkc-connect.service
install -d -o sparkc-connect -m 750 /var/lib/sparkc-connect
export SPARK_CONNECT_AUTHENTICATE_TOKEN=$(cat /proc/sys/kernel/random/uuid)
setpriv --reuid sparkc-connect --regid sparkc-connect --init-groups \
    env -C /var/lib/sparkc-connect sparkc connect --port 0 >/tmp/connect.out & connect=$!
for i in $(seq 100); do grep -q sc:// /tmp/connect.out && break; sleep 0.1; done
export SPARK_REMOTE=sc://localhost:$(sed 's/.*://' /tmp/connect.out) PYTHONPATH=/tmp/pyspark
[ "$(python3 /tmp/job.py)" = 7 ]
fails env -u SPARK_CONNECT_AUTHENTICATE_TOKEN python3 /tmp/job.py 2>/tmp/refused.log
grep -q UNAUTHENTICATED /tmp/refused.log
kill $connect $worker $master
wait
apt-get purge -yq sparkc libsparkc-dev >/tmp/apt.log
fails command -v sparkc
fails test -e /var/lib/sparkc
TRY
chroot "$root" /bin/bash /tmp/try.sh
echo "the packages install, run and uninstall cleanly"
