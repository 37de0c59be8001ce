"""What sparkc patches or imitates in the newest release of PySpark that it knows, and in that release's libraries.

tests/python/test_patches.py checks and rewrites the list. A `*` stands for all members. Where PySpark has a definition,
the digests of its parameters and of its code follow (definitions.py).
"""

LINES = """\
delta.connect.plan.MergeIntoTable.observations
delta.connect.tables.DeltaMergeBuilder
delta.connect.tables.DeltaMergeBuilder.execute
delta.connect.tables.DeltaMergeBuilder.whenMatchedDelete
delta.connect.tables.DeltaMergeBuilder.whenMatchedUpdate
delta.connect.tables.DeltaMergeBuilder.whenMatchedUpdateAll
delta.connect.tables.DeltaMergeBuilder.whenNotMatchedBySourceDelete
delta.connect.tables.DeltaMergeBuilder.whenNotMatchedBySourceUpdate
delta.connect.tables.DeltaMergeBuilder.whenNotMatchedInsert
delta.connect.tables.DeltaMergeBuilder.whenNotMatchedInsertAll
delta.connect.tables.DeltaMergeBuilder.withSchemaEvolution
delta.connect.tables.DeltaOptimizeBuilder
delta.connect.tables.DeltaOptimizeBuilder.executeCompaction
delta.connect.tables.DeltaOptimizeBuilder.executeZOrderBy
delta.connect.tables.DeltaTable
delta.connect.tables.DeltaTableBuilder
delta.connect.tables.DeltaTableBuilder.addColumns
delta.tables.DeltaMergeBuilder.execute
delta.tables.DeltaMergeBuilder.whenMatchedDelete
delta.tables.DeltaMergeBuilder.whenMatchedUpdate
delta.tables.DeltaMergeBuilder.whenMatchedUpdateAll
delta.tables.DeltaMergeBuilder.whenNotMatchedBySourceDelete
delta.tables.DeltaMergeBuilder.whenNotMatchedBySourceUpdate
delta.tables.DeltaMergeBuilder.whenNotMatchedInsert
delta.tables.DeltaMergeBuilder.whenNotMatchedInsertAll
delta.tables.DeltaMergeBuilder.withSchemaEvolution
delta.tables.DeltaOptimizeBuilder.executeCompaction
delta.tables.DeltaOptimizeBuilder.executeZOrderBy
delta.tables.DeltaOptimizeBuilder.where
delta.tables.DeltaTable.addFeatureSupport
delta.tables.DeltaTable.alias
delta.tables.DeltaTable.clone
delta.tables.DeltaTable.cloneAtTimestamp
delta.tables.DeltaTable.cloneAtVersion
delta.tables.DeltaTable.delete
delta.tables.DeltaTable.detail
delta.tables.DeltaTable.dropFeatureSupport
delta.tables.DeltaTable.generate
delta.tables.DeltaTable.history
delta.tables.DeltaTable.merge
delta.tables.DeltaTable.optimize
delta.tables.DeltaTable.restoreToTimestamp
delta.tables.DeltaTable.restoreToVersion
delta.tables.DeltaTable.toDF
delta.tables.DeltaTable.update
delta.tables.DeltaTable.upgradeTableProtocol
delta.tables.DeltaTable.vacuum
delta.tables.DeltaTableBuilder.addColumn
delta.tables.DeltaTableBuilder.addColumns
delta.tables.DeltaTableBuilder.clusterBy
delta.tables.DeltaTableBuilder.comment
delta.tables.DeltaTableBuilder.execute
delta.tables.DeltaTableBuilder.location
delta.tables.DeltaTableBuilder.partitionedBy
delta.tables.DeltaTableBuilder.property
delta.tables.DeltaTableBuilder.tableName
graphframes.connect.graphframes_client.GraphFrameConnect._update_page_rank_edge_weights
graphframes.connect.graphframes_client.GraphFrameConnect.filterVertices
pyspark.conf.SparkConf.__init__ 903a4d 75f960
pyspark.core.broadcast.Broadcast e3b0c4 774e3e
pyspark.core.broadcast._from_digest
pyspark.core.context.SparkContext.*
pyspark.core.context.SparkContext.parallelize 525941 d816d0
pyspark.core.files.SparkFiles.getRootDirectory 885e42 3f2bbb
pyspark.core.rdd.PipelinedRDD.__init__ cd13de 00fe03
pyspark.core.rdd.RDD.aggregate ebe59c f1b49b
pyspark.core.rdd.RDD.barrier f4ca89 890203
pyspark.core.rdd.RDD.collect f4ca89 62fa83
pyspark.core.rdd.RDD.collectWithJobGroup 2f91fa 969fd8
pyspark.core.rdd.RDD.combineByKey e5ccdc f2afdd
pyspark.core.rdd.RDD.context f4ca89 550b1b
pyspark.core.rdd.RDD.count f4ca89 de0fe0
pyspark.core.rdd.RDD.countApproxDistinct 8e1af6 673fe8
pyspark.core.rdd.RDD.countByValue f4ca89 90ec19
pyspark.core.rdd.RDD.distinct e26bd6 c1e969
pyspark.core.rdd.RDD.filter 507b79 5e6184
pyspark.core.rdd.RDD.flatMap ed401b 3be7cb
pyspark.core.rdd.RDD.flatMapValues 507b79 1c0b77
pyspark.core.rdd.RDD.fold ce7cdb f96d5e
pyspark.core.rdd.RDD.foreach 507b79 016d17
pyspark.core.rdd.RDD.getResourceProfile f4ca89 9ec8e7
pyspark.core.rdd.RDD.glom f4ca89 14868c
pyspark.core.rdd.RDD.groupByKey beb04b 17bdf2
pyspark.core.rdd.RDD.map ed401b d87903
pyspark.core.rdd.RDD.mapPartitions ed401b 3130c7
pyspark.core.rdd.RDD.mapValues 507b79 efdbd1
pyspark.core.rdd.RDD.meanApprox a60c4f cee555
pyspark.core.rdd.RDD.partitionBy beb04b 3ca38b
pyspark.core.rdd.RDD.reduce 507b79 d60e4c
pyspark.core.rdd.RDD.reduceByKey 9101fe 70e2e7
pyspark.core.rdd.RDD.reduceByKeyLocally e769f7 f26d74
pyspark.core.rdd.RDD.repartitionAndSortWithinPartitions d80b2e 2ade38
pyspark.core.rdd.RDD.saveAsHadoopDataset d6c318 8a1732
pyspark.core.rdd.RDD.saveAsHadoopFile 9ff8c5 93a2bd
pyspark.core.rdd.RDD.saveAsNewAPIHadoopDataset d6c318 6272eb
pyspark.core.rdd.RDD.saveAsNewAPIHadoopFile 58be21 ac3887
pyspark.core.rdd.RDD.saveAsSequenceFile 298ac7 ed82d6
pyspark.core.rdd.RDD.sortByKey da5bb5 692fb6
pyspark.core.rdd.RDD.sum f4ca89 c3de4c
pyspark.core.rdd.RDD.sumApprox a60c4f 6c7349
pyspark.core.rdd.RDD.take b5023c b4b1ec
pyspark.core.rdd.RDD.toDF aca2e6 75499d
pyspark.core.rdd.RDD.toLocalIterator 8384c2 36b7c2
pyspark.core.rdd.RDD.withResources 34047b b44ad0
pyspark.core.rdd.SCCallSiteSync
pyspark.core.rdd._wrap_function 3251d9 c94642
pyspark.core.rdd.portable_hash ec84ac ecb84c
pyspark.errors.exceptions.captured.CapturedException.__init__ 5e5db1 5eb42c
pyspark.errors.exceptions.captured.CapturedException.__str__ f4ca89 10b5a9
pyspark.errors.exceptions.captured.CapturedException.getCondition f4ca89 9628b6
pyspark.errors.exceptions.captured.CapturedException.getMessage f4ca89 795df8
pyspark.errors.exceptions.captured.CapturedException.getMessageParameters f4ca89 4367f5
pyspark.errors.exceptions.captured.CapturedException.getQueryContext f4ca89 04f6b8
pyspark.errors.exceptions.captured.CapturedException.getSqlState f4ca89 574186
pyspark.errors.utils._capture_call_site c62925 eb024e
pyspark.inheritable_thread_target
pyspark.join.python_join 63bbef 204811
pyspark.ml.clustering.LDAModel.describeTopics c54500 7ef5da
pyspark.ml.feature.HashingTF.indexOf 388b9d 04f48b
pyspark.ml.feature.Word2VecModel.findSynonyms a714d2 74c07d
pyspark.ml.feature.Word2VecModel.getVectors f4ca89 b49d5a
pyspark.ml.feature._LSHModel.approxNearestNeighbors a7a6db edc4b5
pyspark.ml.feature._LSHModel.approxSimilarityJoin cfa2ca e2eeb7
pyspark.ml.recommendation.ALSModel.recommendForAllItems 876aea c7bd47
pyspark.ml.recommendation.ALSModel.recommendForAllUsers d40b63 16fef6
pyspark.ml.recommendation.ALSModel.recommendForItemSubset f5534d c53239
pyspark.ml.recommendation.ALSModel.recommendForUserSubset 4e3456 87b985
pyspark.ml.regression.GeneralizedLinearRegressionSummary.residuals 5f99df 53adf6
pyspark.ml.util.DefaultParamsWriter._get_metadata_to_save 94561d 6fc7bc
pyspark.ml.util.MLWriter._handleOverwrite aee38a 0158f1
pyspark.ml.util.MLWriter.format
pyspark.ml.wrapper.JavaParams.clear 317b08 1a7e5d
pyspark.mllib.common.JavaModelWrapper.__del__ f4ca89 4b0932
pyspark.mllib.common.JavaModelWrapper.call 68b9b2 6aada5
pyspark.mllib.common.callMLlibFunc dfa235 d389c8
pyspark.mllib.evaluation.BinaryClassificationMetrics.__init__ 21cfec 161c31
pyspark.mllib.evaluation.MulticlassMetrics.__init__ ac3ca1 ed023e
pyspark.mllib.evaluation.MultilabelMetrics.__init__ ac3ca1 ae4d2e
pyspark.mllib.evaluation.RankingMetrics.__init__ ac3ca1 8a3873
pyspark.mllib.evaluation.RegressionMetrics.__init__ a4bb3a eb1797
pyspark.mllib.evaluation.callMLlibFunc
pyspark.rddsampler.RDDSampler e3b0c4 9dddb1
pyspark.resource.profile.ResourceProfile.id f4ca89 fe151e
pyspark.shuffle.ExternalGroupBy e3b0c4 b26ef0
pyspark.shuffle.ExternalMerger e3b0c4 33cfb2
pyspark.shuffle.ExternalSorter e3b0c4 4c2053
pyspark.shuffle.get_used_memory 2e38e7 8578f3
pyspark.sql.catalog.Catalog.*
pyspark.sql.catalog.Catalog._jcatalog
pyspark.sql.classic.column.Column.*
pyspark.sql.classic.column.Column.__init__ 0b7bad a1d2df
pyspark.sql.classic.column.Column.__repr__ f4ca89 9090b0
pyspark.sql.classic.column.Column._jc
pyspark.sql.classic.dataframe.DataFrame.*
pyspark.sql.classic.dataframe.DataFrame.__init__ eac145 cbb316
pyspark.sql.classic.dataframe.DataFrame._collect_as_arrow
pyspark.sql.classic.dataframe.DataFrame.columns f4ca89 44d567
pyspark.sql.classic.dataframe.DataFrame.dtypes f4ca89 18b744
pyspark.sql.classic.dataframe.DataFrame.schema f4ca89 39abfb
pyspark.sql.classic.dataframe.DataFrameNaFunctions.*
pyspark.sql.classic.dataframe.DataFrameStatFunctions.*
pyspark.sql.classic.window.WindowSpec.*
pyspark.sql.conf.RuntimeConfig.*
pyspark.sql.conf.RuntimeConfig._jconf
pyspark.sql.connect.catalog.Catalog.__new__
pyspark.sql.connect.catalog.Catalog.createTable 5c9fde 53211f
pyspark.sql.connect.client.core.DefaultChannelBuilder e3b0c4 f85de8
pyspark.sql.connect.client.core.SparkConnectClient.__init__ 2635b2 431148
pyspark.sql.connect.client.core.SparkConnectClient._execute f14bde e440ae
pyspark.sql.connect.client.core.SparkConnectClient._execute_and_fetch_as_iterator d1209e bd7683
pyspark.sql.connect.client.core.SparkConnectClient._handle_error 66adbd f0503f
pyspark.sql.connect.client.core.SparkConnectClient.to_pandas 2bbac6 c2d01c
pyspark.sql.connect.client.core.from_proto
pyspark.sql.connect.column.Column.__eq__ 7317e1 5c7799
pyspark.sql.connect.column.Column.__new__ 47d5d2 12b630
pyspark.sql.connect.column.Column.alias acd811 64802b
pyspark.sql.connect.column.Column.astype
pyspark.sql.connect.column.Column.cast 372b2b f0a0c9
pyspark.sql.connect.column.Column.name
pyspark.sql.connect.column.Column.outer f4ca89 585c57
pyspark.sql.connect.column.Column.try_cast 372b2b 1356a6
pyspark.sql.connect.column._bin_op d9d98d 4eba03
pyspark.sql.connect.column._to_expr 192387 a18c02
pyspark.sql.connect.conf.RuntimeConf.__new__
pyspark.sql.connect.conf.RuntimeConf.get 4f28f2 598abe
pyspark.sql.connect.dataframe.DataFrame.__getattr__ 88e313 99d352
pyspark.sql.connect.dataframe.DataFrame.__getitem__ 22d2bb af7c49
pyspark.sql.connect.dataframe.DataFrame.__init__ 7cf745 460f0e
pyspark.sql.connect.dataframe.DataFrame.__new__ 47d5d2 5e20b6
pyspark.sql.connect.dataframe.DataFrame._check_same_session 7317e1 677058
pyspark.sql.connect.dataframe.DataFrame._map_partitions f18737 a4e7a4
pyspark.sql.connect.dataframe.DataFrame.agg 28e836 60cc16
pyspark.sql.connect.dataframe.DataFrame.checkpoint 8e3ac7 d6c033
pyspark.sql.connect.dataframe.DataFrame.collect f4ca89 a917b6
pyspark.sql.connect.dataframe.DataFrame.count f4ca89 1399cd
pyspark.sql.connect.dataframe.DataFrame.dropna 34aec1 ebe62d
pyspark.sql.connect.dataframe.DataFrame.fillna fe0a06 7a17c1
pyspark.sql.connect.dataframe.DataFrame.filter d8ab0b 845ce2
pyspark.sql.connect.dataframe.DataFrame.foreach 507b79 ac9588
pyspark.sql.connect.dataframe.DataFrame.foreachPartition 507b79 685b0b
pyspark.sql.connect.dataframe.DataFrame.freqItems 97ab74 01f23f
pyspark.sql.connect.dataframe.DataFrame.groupingSets f4609d 034410
pyspark.sql.connect.dataframe.DataFrame.inputFiles f4ca89 df9dd8
pyspark.sql.connect.dataframe.DataFrame.isEmpty f4ca89 c65eb2
pyspark.sql.connect.dataframe.DataFrame.isLocal f4ca89 266817
pyspark.sql.connect.dataframe.DataFrame.join 868739 6fda0b
pyspark.sql.connect.dataframe.DataFrame.localCheckpoint 2709a0 82f462
pyspark.sql.connect.dataframe.DataFrame.melt
pyspark.sql.connect.dataframe.DataFrame.rdd f4ca89 cc3b10
pyspark.sql.connect.dataframe.DataFrame.repartition 31d05f 628450
pyspark.sql.connect.dataframe.DataFrame.repartitionByRange 31d05f f4e7c0
pyspark.sql.connect.dataframe.DataFrame.replace bf4a1d 0b8c23
pyspark.sql.connect.dataframe.DataFrame.sampleBy 2ae104 73dcdf
pyspark.sql.connect.dataframe.DataFrame.semanticHash f4ca89 9eb954
pyspark.sql.connect.dataframe.DataFrame.sql_ctx
pyspark.sql.connect.dataframe.DataFrame.summary 24a61d 48699a
pyspark.sql.connect.dataframe.DataFrame.to c7c9f7 6fbee7
pyspark.sql.connect.dataframe.DataFrame.toJSON f4ca89 0d357e
pyspark.sql.connect.dataframe.DataFrame.toLocalIterator 8384c2 ce8a3b
pyspark.sql.connect.dataframe.DataFrame.toPandas f4ca89 db2a35
pyspark.sql.connect.dataframe.DataFrame.unpivot ddb857 cd8e5e
pyspark.sql.connect.dataframe.DataFrame.where d8ab0b 8f9410
pyspark.sql.connect.dataframe.DataFrame.withColumns e543d8 e1af91
pyspark.sql.connect.dataframe.DataFrameNaFunctions.__new__
pyspark.sql.connect.dataframe.DataFrameStatFunctions.__new__
pyspark.sql.connect.expressions.LiteralExpression._infer_type 7c3ce5 c8988e
pyspark.sql.connect.expressions.LiteralExpression.to_plan b9ade6 a63c83
pyspark.sql.connect.expressions.PythonUDF.to_plan b9ade6 c3edf4
pyspark.sql.connect.functions.when
pyspark.sql.connect.group.GroupedData.__new__
pyspark.sql.connect.group.GroupedData._numeric_agg 530a2d 8ea489
pyspark.sql.connect.group.GroupedData.agg 28e836 c4b340
pyspark.sql.connect.group.GroupedData.pivot 8e4240 32897d
pyspark.sql.connect.group.PandasCogroupedOps.__new__
pyspark.sql.connect.merge.MergeIntoWriter.__new__
pyspark.sql.connect.observation.Observation.__new__
pyspark.sql.connect.plan.CachedRemoteRelation.__del__ f4ca89 14bdb9
pyspark.sql.connect.plan.LogicalPlan e3b0c4 43b98a
pyspark.sql.connect.plan.PythonUDTF.to_plan b9ade6 211107
pyspark.sql.connect.readwriter.DataFrameReader.__new__
pyspark.sql.connect.readwriter.DataFrameReader.csv aa4c32 fa5c0c
pyspark.sql.connect.readwriter.DataFrameReader.json 5e5e95 6010b9
pyspark.sql.connect.readwriter.DataFrameReader.load b6d059 6a028c
pyspark.sql.connect.readwriter.DataFrameReader.option eb4978 9217d2
pyspark.sql.connect.readwriter.DataFrameReader.schema c7c9f7 22a510
pyspark.sql.connect.readwriter.DataFrameReader.table ac6c65 269e4b
pyspark.sql.connect.readwriter.DataFrameReader.xml 85e0ec c77eb2
pyspark.sql.connect.readwriter.DataFrameWriter.__new__
pyspark.sql.connect.readwriter.DataFrameWriter.bucketBy d017fa 4ba8cf
pyspark.sql.connect.readwriter.DataFrameWriter.clusterBy 9b80d3 dc1aba
pyspark.sql.connect.readwriter.DataFrameWriter.mode d18a3d 6f5a1a
pyspark.sql.connect.readwriter.DataFrameWriter.option eb4978 e9129f
pyspark.sql.connect.readwriter.DataFrameWriter.partitionBy 9b80d3 3bfe6e
pyspark.sql.connect.readwriter.DataFrameWriter.save bbf853 7551d8
pyspark.sql.connect.readwriter.DataFrameWriterV2.__new__
pyspark.sql.connect.readwriter.DataFrameWriterV2.option eb4978 c6c486
pyspark.sql.connect.session.SparkSession.__init__ 232155 e895fd
pyspark.sql.connect.session.SparkSession._get_default_session 885e42 8bb1be
pyspark.sql.connect.session.SparkSession._set_default_and_active_session a09619 8ff3e2
pyspark.sql.connect.session.SparkSession.createDataFrame 13627e 0711f2
pyspark.sql.connect.session.SparkSession.getActiveSession 885e42 ce7e36
pyspark.sql.connect.shell.progress.Progress.finish f4ca89 69d360
pyspark.sql.connect.shell.progress.Progress.output f4ca89 9f2f4d
pyspark.sql.connect.shell.progress.Progress.update_ticks 19a0fc d0c4fd
pyspark.sql.connect.streaming.query.StreamingQuery.__new__
pyspark.sql.connect.streaming.query.StreamingQuery.exception f4ca89 e39c82
pyspark.sql.connect.streaming.query.StreamingQuery.name f4ca89 e00d76
pyspark.sql.connect.streaming.query.StreamingQueryListenerBus e3b0c4 be3310
pyspark.sql.connect.streaming.query.StreamingQueryManager.__init__ b9ade6 1f1087
pyspark.sql.connect.streaming.query.StreamingQueryManager.__new__
pyspark.sql.connect.streaming.readwriter.DataStreamReader.__new__
pyspark.sql.connect.streaming.readwriter.DataStreamReader.option eb4978 4958a3
pyspark.sql.connect.streaming.readwriter.DataStreamReader.schema c7c9f7 5de415
pyspark.sql.connect.streaming.readwriter.DataStreamWriter.__new__
pyspark.sql.connect.streaming.readwriter.DataStreamWriter._start_internal 675827 57c0b4
pyspark.sql.connect.streaming.readwriter.DataStreamWriter.foreach 507b79 dc1e69
pyspark.sql.connect.streaming.readwriter.DataStreamWriter.foreachBatch e769f7 9a6dc8
pyspark.sql.connect.streaming.readwriter.DataStreamWriter.option eb4978 cb038e
pyspark.sql.connect.udf.UDFRegistration.__new__
pyspark.sql.connect.udf.UDFRegistration.register 978ee4 d936f6
pyspark.sql.connect.udf.UserDefinedFunction.__new__
pyspark.sql.connect.udf.UserDefinedFunction._build_common_inline_user_defined_function 497ccf b3f247
pyspark.sql.connect.udf.UserDefinedFunction.asNondeterministic f4ca89 cc941e
pyspark.sql.connect.udtf.UDTFRegistration.__new__
pyspark.sql.connect.window.WindowSpec.__new__ b06ee7 2f76c5
pyspark.sql.connect.window.WindowSpec.rangeBetween 137383 453e69
pyspark.sql.connect.window.WindowSpec.rowsBetween 137383 eedf79
pyspark.sql.context.HiveContext.__init__ 9de022 c73d09
pyspark.sql.context.HiveContext.refreshTable ac6c65 272627
pyspark.sql.context.SQLContext.__init__ 8e3009 d13efb
pyspark.sql.context.SQLContext.cacheTable ac6c65 d57cdc
pyspark.sql.context.SQLContext.clearCache f4ca89 b42cdd
pyspark.sql.context.SQLContext.getOrCreate 1644c8 0fa3d7
pyspark.sql.context.SQLContext.readStream f4ca89 e1d3a2
pyspark.sql.context.SQLContext.streams f4ca89 831bcf
pyspark.sql.context.SQLContext.tableNames d5caa4 f865c3
pyspark.sql.context.SQLContext.tables d5caa4 abd682
pyspark.sql.context.SQLContext.uncacheTable ac6c65 f3a8f6
pyspark.sql.conversion.ArrowBatchTransformer.to_pandas 3f26a5 e70182
pyspark.sql.conversion.ArrowTableToRowsConversion e3b0c4 4470bb
pyspark.sql.conversion.ArrowTableToRowsConversion._create_converter e57940 412601
pyspark.sql.conversion.ArrowTableToRowsConversion.convert df9577 d8ae56
pyspark.sql.conversion.LocalDataToArrowConversion e3b0c4 f0973f
pyspark.sql.conversion.LocalDataToArrowConversion.convert 0d8aa6 ff7992
pyspark.sql.conversion.PandasToArrowConversion e3b0c4 d5c594
pyspark.sql.conversion.PandasToArrowConversion.convert f50469 cae9df
pyspark.sql.dataframe.DataFrame._jdf
pyspark.sql.dataframe.DataFrame._sc
pyspark.sql.datasource.DataSourceRegistration.*
pyspark.sql.group.GroupedData.*
pyspark.sql.group.GroupedData.session
pyspark.sql.is_remote
pyspark.sql.merge.MergeIntoWriter.*
pyspark.sql.observation.Observation.*
pyspark.sql.observation.is_remote
pyspark.sql.pandas.conversion._convert_arrow_table_to_pandas 10a80c b03c9c
pyspark.sql.pandas.conversion.create_arrow_array_from_pandas 5a7364 7af7f8
pyspark.sql.pandas.conversion.create_arrow_table_from_pandas fb5f7c d7ba07
pyspark.sql.pandas.functions.is_remote
pyspark.sql.pandas.group_ops.PandasCogroupedOps.*
pyspark.sql.pandas.serializers.ArrowStreamSerializer.dump_stream 4ede36 12632e
pyspark.sql.pandas.serializers.ArrowStreamSerializer.load_stream 0abf7f 29166d
pyspark.sql.readwriter.DataFrameReader.*
pyspark.sql.readwriter.DataFrameReader.__init__ 1f71c1 b64d0c
pyspark.sql.readwriter.DataFrameReader._spark
pyspark.sql.readwriter.DataFrameWriter.*
pyspark.sql.readwriter.DataFrameWriter.__init__ 73552a fbc3dc
pyspark.sql.readwriter.DataFrameWriter._df
pyspark.sql.readwriter.DataFrameWriterV2.*
pyspark.sql.readwriter.DataFrameWriterV2.__init__ b4f39a c120c6
pyspark.sql.session.SparkSession.*
pyspark.sql.session.SparkSession.Builder.create f4ca89 617e8b
pyspark.sql.session.SparkSession.Builder.getOrCreate f4ca89 e6b943
pyspark.sql.session.SparkSession.__new__
pyspark.sql.session.SparkSession.conf f4ca89 6ca647
pyspark.sql.streaming.query.StreamingQuery.*
pyspark.sql.streaming.query.StreamingQueryManager.*
pyspark.sql.streaming.readwriter.DataStreamReader.*
pyspark.sql.streaming.readwriter.DataStreamReader.__init__ 1f71c1 16b060
pyspark.sql.streaming.readwriter.DataStreamWriter.*
pyspark.sql.streaming.readwriter.DataStreamWriter.__init__ 73552a 95b475
pyspark.sql.tvf.TableValuedFunction.*
pyspark.sql.types._infer_schema c7a1cc 9eae14
pyspark.sql.types._make_type_verifier 34d31d 42cbfa
pyspark.sql.types._merge_type 722c8d 9835c3
pyspark.sql.udf.UDFRegistration.*
pyspark.sql.udf.UserDefinedFunction.*
pyspark.sql.udtf.UDTFRegistration.*
pyspark.sql.utils.is_remote 2e38e7 37be82
pyspark.sql.worker.analyze_udtf.read_arguments aa1e72 acacab
pyspark.util.InheritableThread.__init__ 82e6f1 5e3fcc
pyspark.util.fail_on_stopiteration e3eebb 6ba928
pyspark.util.inheritable_thread_target e3eebb 3e1458
pyspark.worker.RunnerConf e3b0c4 819438
pyspark.worker.read_single_udf 71026b 6c831d
pyspark.worker.read_udfs 03e743 6b85dd
pyspark.worker.read_udtf f0ff45 4301f8
pyspark.worker.verify_pandas_result a7b942 488e9a
pyspark.worker.wrap_kwargs_support e80400 21141e
pyspark.worker_message.UDFInfo e3b0c4 adb55d
sparkc.sql.parity.delta.table_class.<locals>.DeltaTable.delete
sparkc.sql.parity.delta.table_class.<locals>.DeltaTable.update
sparkc.sql.parity.delta.table_class.<locals>.DeltaTable.vacuum
sparkc.sql.session.SparkSession.__new__
sparkc.sql.session.SparkSession._inferSchema
sparkc.sql.session.SparkSession._jconf
sparkc.sql.session.SparkSession._jsc
sparkc.sql.session.SparkSession._jsparkSession
sparkc.sql.session.SparkSession._jvm
"""

DIGESTS = {words[0]: words[1:] for words in map(str.split, LINES.splitlines())}
