SPARK_VENV := $(BUILD)/spark-venv
INTEROP = $(or $(ONLY),$(patsubst tests/external/check_%.py,%,$(sort $(wildcard tests/external/check_*.py))))

$(SPARK_VENV)/ready: tests/external/requirements.txt FORCE
	$(venv)

# These checks have an environment of their own.
OWN_VENVS := airflow dbt projects trainers
$(OWN_VENVS:%=$(BUILD)/%-venv/ready): $(BUILD)/%-venv/ready: tests/external/%/requirements.txt FORCE
	$(venv)

$(BUILD)/projects35-venv/ready: $(addprefix tests/external/projects/pyspark35/,requirements.txt requirements-unchecked.txt) FORCE
	$(venv)

# A check starts several JVMs, and one wait may cover a whole application of Spark's. Kubernetes takes ten minutes,
# the tests of projects, of JVM libraries and of PySpark 3.5 twenty, streaming_resume
# forty, and all parts of jvm eighty.
interop: export SC_TEST_WAIT ?= 300
interop: export SC_TEST_DEADLINE ?= $(if $(filter jvm streaming_resume,$(INTEROP)),6000,$(if $(filter projects pyspark35 jvm_libraries pipelines,$(INTEROP)),2100,1200))
interop: export SC_TEST_RUN_DEADLINE ?= $(if $(filter-out jvm streaming_resume,$(ONLY)),2400,7200)
interop: export SC_TEST_MEMORY_MIB ?= 8192
interop: export SC_TEST_FILES_MIB ?= 16384
interop: export SC_TEST_DESCRIPTORS ?= 65536

.PHONY: interop
interop: DEPS += $(if $(shell command -v javac),,default-jdk-headless)
interop: DEPS += $(if $(shell command -v mvn),,maven)
interop: DEPS += $(if $(filter azure,$(INTEROP)),$(if $(shell command -v npm),,npm))
interop: DEPS += $(if $(filter gcs kubernetes,$(INTEROP)),$(if $(shell command -v go),,golang-go))
interop: DEPS += $(if $(filter hdfs kerberos metastore thriftserver,$(INTEROP)),krb5-kdc krb5-admin-server krb5-user) curl iproute2 openssl
interop: DEPS += $(if $(filter ha,$(INTEROP)),zookeeper)
interop: DEPS += $(if $(filter image,$(INTEROP)),skopeo)
interop: DEPS += $(if $(filter jdbc,$(INTEROP)),postgresql mariadb-server libsqliteodbc odbc-postgresql odbc-mariadb pgbouncer)
interop: DEPS += $(if $(filter kubernetes,$(INTEROP)),libseccomp2)
interop: DEPS += $(if $(filter connectors metastore_releases dbt iceberg,$(INTEROP)),postgresql)
interop: DEPS += $(if $(filter mesos,$(INTEROP)),libsvn1 libapr1 libsasl2-2)
interop: DEPS += $(if $(filter proxy,$(INTEROP)),nginx)
interop: DEPS += $(if $(filter ui,$(INTEROP)),chromium chromium-driver)
interop: deps ## compare with a real Spark and JVM; ONLY=name runs tests/external/check_name.py, and PART=word is its argument
	@$(MAKE) --no-print-directory all $(SPARK_VENV)/ready $(BUILD)/tests/unit/roles/common/value/test_regex \
	    $(patsubst %,$(BUILD)/%-venv/ready,$(sort $(if $(filter pyspark35,$(INTEROP)),connect demo) $(if $(filter projects,$(INTEROP)),projects35) \
	        $(filter $(OWN_VENVS),$(INTEROP)) $(if $(filter kubernetes yarn,$(INTEROP)),airflow)))
	$(if $(filter kubernetes image,$(INTEROP)),@$(MAKE) --no-print-directory $(if $(filter kubernetes,$(INTEROP)),java-image,image))
	$(if $(filter wheel,$(INTEROP)),@$(MAKE) --no-print-directory portable-wheel)
	$(RUN_TESTS) --command $(SPARK_VENV)/bin/python tests/external/install.py $(INTEROP)
ifdef PART
	$(RUN_TESTS) --no-network --command $(SPARK_VENV)/bin/python tests/external/check_$(ONLY).py $(PART)
else
	$(RUN_TESTS) --no-network --jobs 1 $(INTEROP:%=tests/external/check_%.py)
endif
