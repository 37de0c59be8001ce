.PHONY: run
run: deps ## start a local demo cluster and run SQL queries on TPC-H data
	@$(MAKE) --no-print-directory all $(BUILD)/tpch-0.1/ready
	@python3 contrib/demo/run.py $(BIN) $(BUILD)/tpch-0.1
