# Benchmarks. They are built with the flags of a release.
SCALE ?= 1

.PHONY: bench-kernels
$(BUILD)/bench_kernels: $(BUILD)/obj/tests/bench/bench_kernels.o $(LIB_A)
	$(call say,LINK,$@)
	$(Q)$(CC) $(CFLAGS) -o $@ $< $(LIB_A) $(LDFLAGS) $(LIBS)
bench-kernels: $(BUILD)/bench_kernels ## nanoseconds a row of the expression kernels; ONLY=part of a name
	$(BUILD)/bench_kernels $(ONLY)

.PHONY: bench-functions
bench-functions: all $(BUILD)/bench-venv/ready ## nanoseconds a row of every SQL function and cast beside the peers, the worst first; ONLY=regex of names
	$(BENCH_VENV)/bin/python tests/bench/function_costs.py $(BIN) '$(ONLY)'

.PHONY: bench-results
bench-results: all $(BUILD)/bench-venv/ready $(BUILD)/tpch-1/ready ## rows through sparkc sql and the C API, beside DuckDB and Polars
	$(BENCH_VENV)/bin/python tests/bench/bench_results.py $(BUILD) $(BUILD)/tpch-1 3

.PHONY: bench-formats
bench-formats: all ## milliseconds to write and read each format and codec; ONLY=regex such as narrow-csv
	python3 tests/bench/bench_formats.py $(BIN) '$(ONLY)'

.PHONY: bench-floor
$(BUILD)/bench_floor: $(BUILD)/obj/tests/bench/bench_floor.o $(LIB_A)
	$(call say,LINK,$@)
	$(Q)$(CC) $(CFLAGS) -o $@ $< $(LIB_A) $(LDFLAGS) $(LIBS)
bench-floor: $(BUILD)/bench_floor $(BUILD)/tpch-$(SCALE)/ready ## what reading the columns of each TPC-H query costs at least; SCALE=
	$(BUILD)/bench_floor $(BUILD)/tpch-$(SCALE) tests/sql/tpch/q*.sql

.PHONY: bench-tasks
$(BUILD)/bench_tasks: $(BUILD)/obj/tests/bench/bench_tasks.o $(LIB_A)
	$(call say,LINK,$@)
	$(Q)$(CC) $(CFLAGS) -o $@ $< $(LIB_A) $(LDFLAGS) $(LIBS)
bench-tasks: all $(BUILD)/bench_tasks ## empty tasks a second and the latency of one row, in this process and on a cluster
	$(BUILD)/bench_tasks 'local[*]'
	python3 tests/bench/bench_tasks.py $(BUILD)

.PHONY: bench-web-ui
$(BUILD)/bench_web_ui: $(BUILD)/obj/tests/bench/bench_web_ui.o $(BUILD)/obj/tests/support/app_events.o $(LIB_A)
	$(call say,LINK,$@)
	$(Q)$(CC) $(CFLAGS) -o $@ $^ $(LDFLAGS) $(LIBS)
bench-web-ui: $(BUILD)/bench_web_ui ## the CPU time of the web UI's events and pages, with 100,000 tasks
	$(BUILD)/bench_web_ui

.PHONY: bench-flame-graph
bench-flame-graph: all $(BUILD)/connect-venv/ready ## the CPU time that a stage loses while it is sampled
	$(BUILD)/connect-venv/bin/python tests/bench/bench_flame_graph.py $(BIN) 3

.PHONY: bench-frozen
bench-frozen: all ## the seconds that a frozen executor or worker costs a query
	SC_BUILD=$(BUILD) python3 tests/bench/bench_frozen.py

BENCH_VENV := $(BUILD)/bench-venv
$(BENCH_VENV)/ready: tests/bench/requirements.txt FORCE
	$(venv)

CONNECTORX_VENV := $(BUILD)/connectorx-venv
$(CONNECTORX_VENV)/ready: tests/bench/jdbc-requirements.txt FORCE
	$(venv)

SUITE ?= tpch
RUNS  ?= 3
# The rows to sort take 1.6 GB.
MEMORY ?= $(if $(filter sort,$(SUITE)),160m)
SQL_ENGINES := sparkc,duckdb,polars,sail,spark
ifneq ($(filter analyst etl events tpcds clickbench h2o,$(SUITE)),)
SQL_ENGINES := sparkc,duckdb
else ifneq ($(filter clicks payments,$(SUITE)),)
SQL_ENGINES := sparkc,duckdb,polars,clickhouse,datafusion
else ifeq ($(SUITE),lakehouse)
SQL_ENGINES := sparkc,polars,sail,spark
else ifeq ($(SUITE),s3)
SQL_ENGINES := sparkc,polars,sail
endif
PYTHON_ENGINES := sparkc,sail,spark,plain
ifeq ($(SUITE),ml)
ENGINES ?= sparkc,spark,sklearn
else ifeq ($(SUITE),graph)
ENGINES ?= sparkc,spark,networkit
else ifeq ($(SUITE),programs)
ENGINES ?= sparkc,spark
else ifeq ($(SUITE),jdbc)
ENGINES ?= sparkc,spark,connectorx,psql
endif
ENGINES ?= $(if $(filter python,$(SUITE)),$(PYTHON_ENGINES),$(SQL_ENGINES))
BENCH_DATA = $(BUILD)/$(if $(filter tpch analyst connect s3,$(SUITE)),tpch,bench-$(SUITE))-$(SCALE)/ready

define BENCH_SUITE
$(BUILD)/bench-$1-%/ready: tests/bench/suites.py $(BENCH_VENV)/ready $(if $(filter csv json parquet etl shuffled,$1),$(BUILD)/tpch-%/ready) FORCE
	$$(call cached,$$$$(cat $$(filter %.py,$$^) tests/bench/requirements.txt tests/requirements.txt | sha256sum),\
	    $(BENCH_VENV)/bin/python tests/bench/suites.py $1 "$$$$1" $$* $(BUILD)/tpch-$$*)
endef
$(foreach s,h2o clickbench sort csv json parquet shuffled events clicks payments,$(eval $(call BENCH_SUITE,$s)))
$(eval $(call BENCH_SUITE,etl))
$(BUILD)/bench-etl-$(SCALE)/ready: tests/bench/etl.py
$(BUILD)/bench-events-$(SCALE)/ready: tests/bench/events.py
$(BUILD)/bench-clicks-$(SCALE)/ready: tests/bench/clicks.py tests/bench/scans.py
$(BUILD)/bench-payments-$(SCALE)/ready: tests/bench/payments.py
$(BUILD)/bench-lakehouse-%/ready: tests/bench/lakehouse.py tests/bench/iceberg_tables.py tests/support/delta_log.py $(BENCH_VENV)/ready $(BUILD)/tpch-%/ready FORCE
	$(call cached,$$(cat $(filter %.py,$^) tests/sql/tpch/q*.sql tests/bench/requirements.txt tests/requirements.txt | sha256sum),\
	    $(BENCH_VENV)/bin/python $< "$$1" $(BUILD)/tpch-$*)

$(BUILD)/bench-orc-%/ready: tests/bench/bench_orc.py $(BENCH_VENV)/ready $(BUILD)/tpch-%/ready FORCE | all
	$(call cached,$$(cat $< roles/common/formats/orc/write/* roles/common/formats/orc/codec/encode.c tests/bench/requirements.txt | sha256sum),\
	    $(BENCH_VENV)/bin/python $< --write $(BIN) "$$1" $(BUILD)/tpch-$*)

# The MERGE makes its own tables, and the others take long at a large scale.
ifneq ($(filter lakehouse-merge lakehouse-iceberg_merge,$(SUITE)-$(QUERIES)),)
BENCH_DATA := $(BUILD)/tpch-$(SCALE)/ready
endif

# These suites share Spark, its connectors and their servers with `make interop`.
ifneq ($(filter streaming graph connectors,$(SUITE)),)
BENCH_NEEDS = $(BUILD)/spark-venv/ready
else ifneq ($(filter jvm thriftserver,$(SUITE)),)
BENCH_NEEDS = $(BUILD)/spark-venv/ready $(BUILD)/tpch-$(SCALE)/ready
else ifeq ($(SUITE),sharing)
BENCH_NEEDS = $(BUILD)/spark-venv/ready
else ifeq ($(SUITE),jdbc) # it needs the packages that `make interop ONLY=jdbc` installs
BENCH_NEEDS = $(BUILD)/spark-venv/ready $(CONNECTORX_VENV)/ready $(BUILD)/tpch-$(SCALE)/ready
else
BENCH_NEEDS = $(BENCH_VENV)/ready $(if $(filter python programs ml,$(SUITE)),,$(BENCH_DATA))
endif

.PHONY: bench bench-small
bench: all $(BENCH_NEEDS) ## against other engines; SUITE=tpch|shuffled|analyst|events|clicks|payments|tpcds|h2o|clickbench|sort|csv|json|parquet|etl|connect|thriftserver|sharing|python|programs|jvm|connectors|s3|lakehouse|orc|jdbc|streaming|ml|graph SCALE= RUNS= ROUNDS= ENGINES=sparkc,duckdb or cluster,sparkc EXECUTORS=2 EXECUTOR_MEMORY=1g QUERIES=1,6 MEMORY=512m ROWS= BRANCHES= ONLY=rdds
ifeq ($(SUITE),connect)
	$(BENCH_VENV)/bin/python tests/bench/bench_connect.py $(BIN) $(BUILD)/tpch-$(SCALE) $(RUNS) $(ENGINES)
else ifeq ($(SUITE),thriftserver)
	SC_BUILD=$(abspath $(BUILD)) SC_TEST_WAIT=900 $(BUILD)/spark-venv/bin/python tests/bench/bench_thriftserver.py $(BUILD)/tpch-$(SCALE) $(RUNS) $(ONLY)
else ifeq ($(SUITE),sharing)
	SC_BUILD=$(abspath $(BUILD)) SC_TEST_WAIT=900 $(BUILD)/spark-venv/bin/python tests/bench/bench_sharing.py $(RUNS) $(ONLY)
else ifeq ($(SUITE),s3)
	SC_BUILD=$(BUILD) $(BENCH_VENV)/bin/python tests/bench/bench_s3.py $(BIN) $(BUILD)/tpch-$(SCALE) $(RUNS) $(ENGINES) '$(QUERIES)'
else ifeq ($(SUITE),lakehouse)
	SC_BUILD=$(BUILD) $(BENCH_VENV)/bin/python tests/bench/bench_lakehouse.py $(BIN) $(dir $(BENCH_DATA)) $(RUNS) $(ENGINES) '$(QUERIES)'
else ifeq ($(SUITE),orc)
	python3 tests/bench/bench_orc.py $(BIN) $(dir $(BENCH_DATA)) $(RUNS) $(or $(ROUNDS),1) '$(QUERIES)'
else ifeq ($(SUITE),jdbc)
	SC_BUILD=$(abspath $(BUILD)) $(BUILD)/spark-venv/bin/python tests/bench/bench_jdbc.py $(BUILD)/tpch-$(SCALE) $(RUNS) $(ENGINES) '$(QUERIES)'
else ifeq ($(SUITE),jvm)
	SC_BUILD=$(abspath $(BUILD)) $(BUILD)/spark-venv/bin/python tests/bench/bench_jvm.py $(BUILD)/tpch-$(SCALE) $(RUNS) $(ONLY)
else ifeq ($(SUITE),connectors)
	SC_BUILD=$(abspath $(BUILD)) $(BUILD)/spark-venv/bin/python tests/bench/bench_connectors.py $(or $(ROWS),1000000) $(RUNS) $(ONLY)
else ifeq ($(SUITE),streaming)
	SC_BUILD=$(BUILD) $(BUILD)/spark-venv/bin/python tests/bench/bench_streaming.py $(BIN) $(SCALE) $(RUNS) $(ENGINES) '$(QUERIES)'
else ifeq ($(SUITE),ml)
	$(BENCH_VENV)/bin/python tests/bench/bench_ml.py $(BIN) --rows $(or $(ROWS),1000000) --runs $(RUNS) --engines $(ENGINES) --algorithms '$(QUERIES)'
else ifeq ($(SUITE),graph)
	$(BUILD)/spark-venv/bin/python tests/bench/bench_graph.py $(BIN) $(SCALE) $(RUNS) $(ENGINES)
else ifeq ($(SUITE),programs)
	$(BENCH_VENV)/bin/python tests/bench/bench_programs.py $(BIN) $(SCALE) $(RUNS) $(ENGINES) '$(QUERIES)'
else ifeq ($(SUITE),python)
	$(BENCH_VENV)/bin/python tests/bench/bench_python.py $(BIN) $(SCALE) $(RUNS) $(ENGINES) '$(QUERIES)'
else
	$(if $(MEMORY),MEMORY=$(MEMORY),env -u MEMORY) $(BENCH_VENV)/bin/python tests/bench/bench.py --build $(BUILD) --suite $(SUITE) --scale $(SCALE) --runs $(RUNS) --engines $(ENGINES) --queries '$(QUERIES)'
endif
bench-small: all $(BENCH_VENV)/ready ## start-up, latency, idle memory, size
	$(BENCH_VENV)/bin/python tests/bench/bench.py --build $(BUILD) --small

.PHONY: bench-balance
bench-balance: all $(BENCH_VENV)/ready $(BUILD)/tpch-$(SCALE)/ready ## rows by executor and shuffle bytes; EXECUTORS=8 ENGINES=sparkc,spark
	SPARK_LOCAL_IP=127.0.0.1 $(BENCH_VENV)/bin/python tests/bench/bench_balance.py $(BIN) $(BUILD)/tpch-$(SCALE) $(or $(EXECUTORS),8) $(ENGINES)

.PHONY: bench-ebpf
bench-ebpf: all $(BENCH_VENV)/ready $(BUILD)/tpch-$(SCALE)/ready ## the eBPF programs' run time against the executors' CPU time on TPC-H; SCALE= EXECUTORS=2 RUNS=
	$(BENCH_VENV)/bin/python tests/bench/bench_ebpf.py $(BIN) $(BUILD)/tpch-$(SCALE) $(or $(EXECUTORS),2) $(RUNS)

.PHONY: bench-width
# At a smaller scale, the short queries of TPC-H end before two cores have begun 16 threads.
WIDTH_TPCH := $(BUILD)/tpch-$(if $(filter file,$(origin SCALE)),10,$(SCALE))
bench-width: all $(BUILD)/connect-venv/ready $(WIDTH_TPCH)/ready $(BUILD)/bench-etl-$(SCALE)/ready ## the largest task's and thread's share of ordinary jobs on 16 cores; ONLY='sort-* tpch-q1' WHERE=cluster|local ROWS= SCALE=
	set -f; $(BUILD)/connect-venv/bin/python tests/bench/bench_width.py $(BIN) $(ONLY) --where $(or $(WHERE),cluster$(comma)local) \
	    --rows $(or $(ROWS),1000000) --tpch $(WIDTH_TPCH) --etl $(BUILD)/bench-etl-$(SCALE)

.PHONY: bench-large-sort
bench-large-sort: $(BIN) $(BENCH_VENV)/ready $(BUILD)/tpch-$(SCALE)/ready ## sorts lineitem on four executors of 1 GB, and checks the result; SCALE=
	$(BENCH_VENV)/bin/python tests/bench/bench_large_sort.py $(BIN) $(BUILD)/tpch-$(SCALE) $(BUILD)

.PHONY: bench-diff
bench-diff: $(BIN) $(BUILD)/venv/ready $(BUILD)/tpch-$(SCALE)/ready ## sparkc diff of lineitem against DuckDB's EXCEPT ALL; SCALE= RUNS= MEMORY=1g ENGINES=sparkc ONLY=equal|few|rounded
	$(BUILD)/venv/bin/python tests/bench/bench_diff.py $(BIN) $(BUILD)/tpch-$(SCALE) $(BUILD) $(ONLY) --runs $(RUNS) \
	    --memory $(or $(MEMORY),1g) --engines $(ENGINES)

.PHONY: bench-shuffle
bench-shuffle: $(BIN) ## the CPU time of one shuffle on 16 and 80 executors, and in 200 and 2,000 tasks; ONLY=numbers|strings MEGABYTES= RUNS=
	python3 tests/bench/bench_shuffle.py $(BIN) $(ONLY) --megabytes $(or $(MEGABYTES),1000) --runs $(RUNS)

.PHONY: bench-locks
$(BUILD)/bench_locks.so: tests/bench/bench_locks.c
	$(call say,CC,$@)
	$(Q)$(CC) $(CPPFLAGS) $(CFLAGS) -fPIC -shared -o $@ $< -ldl -lpthread
bench-locks: $(BIN) $(BUILD)/bench_locks.so ## the longest held mutex's share of ordinary jobs on 16 cores; ONLY='join sort' WHERE=local|cluster ROWS=
	set -f; python3 tests/bench/bench_locks.py $(BIN) $(BUILD)/bench_locks.so $(ONLY) --where $(or $(WHERE),local$(comma)cluster) \
	    --rows $(or $(ROWS),10000000)

.PHONY: bench-record
bench-record: all ## run the benchmarks of docs/performance.md on an idle machine, for `make docs`; ONLY='tpch-1 etl'
	python3 tests/bench/record.py $(BUILD) $(ONLY)
