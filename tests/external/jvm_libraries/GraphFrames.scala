import org.apache.spark.sql.DataFrame
import org.apache.spark.sql.functions._
import org.graphframes.GraphFrame
import org.graphframes.examples.{BeliefPropagation, Graphs}
import org.graphframes.lib.{AggregateMessages, Pregel}
import org.graphframes.rw.RandomWalkWithRestart

import Cases._
import Library._

/** The operations and algorithms of GraphFrames on its own example graphs. */
object GraphFrames {
  /** Labels of groups are arbitrary. */
  def groups(rows: DataFrame, label: String): DataFrame = rows.groupBy(label).agg(sort_array(collect_list("id"))).drop(label)

  def main(args: Array[String]): Unit = {
    val spark = session()
    spark.sparkContext.setCheckpointDir(s"${args(0)}/checkpoints")
    for ((name, g, start) <- Seq(("friends", Graphs.friends, "a"), ("blobs", Graphs.twoBlobs(4), 1L))) {
      def on(operation: String)(value: => Any): Unit = run(s"$name $operation")(value)
      on("degrees")((g.degrees, g.inDegrees, g.outDegrees))
      on("triplets")(g.triplets)
      on("validate")(g.validate())
      on("reversed")((g.asReversed().edges, g.asUndirected().edges))
      on("motif")(g.find("(a)-[]->(b); (b)-[]->(c); !(c)-[]->(a)").select("a.id", "b.id", "c.id"))
      on("motif of any length")(g.find("(a)-[*1..2]->(b)").select("a.id", "b.id"))
      on("subgraph")(g.filterEdges("src < dst").filterVertices(col("id") =!= start).dropIsolatedVertices().vertices)
      on("bfs")(g.bfs.fromExpr(col("id") === start).toExpr(col("id") > start).run())
      on("all paths")(g.allPaths.fromExpr(col("id") === start).toExpr(col("id") > start).maxPathLength(2).run())
      on("messages")(g.aggregateMessages.sendToDst(lit(1)).sendToSrc(lit(2)).agg(sum(AggregateMessages.msg)))
      on("pregel")(g.pregel.withVertexColumn("n", lit(1L), coalesce(Pregel.msg, lit(0L)))
        .sendMsgToDst(Pregel.src("n")).aggMsgs(sum(Pregel.msg)).setMaxIter(3).run())
      for (algorithm <- Seq("graphx", "two_phase", "randomized_contraction"))
        on(s"components $algorithm")(groups(g.connectedComponents.setAlgorithm(algorithm).run(), "component"))
      on("strong components")(groups(g.stronglyConnectedComponents.maxIter(5).run(), "component"))
      for (algorithm <- Seq("graphx", "graphframes")) {
        on(s"shortest paths $algorithm")(g.shortestPaths.setAlgorithm(algorithm).landmarks(Seq(start)).run())
        if (name == "blobs") on(s"labels $algorithm")(g.labelPropagation.setAlgorithm(algorithm).maxIter(2).run().count())
      }
      on("PageRank")(g.pageRank.maxIter(3).run().vertices)
      on("personal PageRank")(g.pageRank.sourceId(start).tol(0.1).run().edges)
      on("parallel PageRank")(g.parallelPersonalizedPageRank.maxIter(2).sourceIds(Array[Any](start)).run().vertices)
      on("triangles")(g.triangleCount.run())
      on("approximate triangles")(g.triangleCount.setAlgorithm("approx").run())
      on("cores")(g.kCore.run())
      on("independent set") {
        val set = g.maximalIndependentSet.run(1).collect().map(_.get(0)).toSet
        (set.nonEmpty, g.edges.collect().exists(e => e.get(0) != e.get(1) && set(e.get(0)) && set(e.get(1))))
      }
      on("neighbourhoods")(g.hyperANF.setNHops(2).run().select(col("id"), hll_sketch_estimate("hop_2")))
      on("neighbours")(g.aggregateNeighbors.setStartingVertices(col("id") === start).setMaxHops(2)
        .setAccumulators(Seq("n"), Seq(lit(0)), Seq(col("n") + 1)).setStoppingCondition(col("n") > 1).setTargetCondition(col("n") > 0).run())
      on("walks")(new RandomWalkWithRestart().onGraph(g).setGlobalSeed(1).setNumBatches(2).setBatchSize(2)
        .setTemporaryPrefix(s"${args(0)}/walks-$name").run().schema.catalogString)
      on("GraphX")(GraphFrame.fromGraphX(g, g.toGraphX.mapVertices((_, _) => 1).mapEdges(_ => 2), Seq("v"), Seq("e")).vertices.count())
    }
    run("cycles")(Graphs.friends.detectingCycles.run())
    run("chain")(groups(Graphs.chain(9).connectedComponents.run(), "component"))
    run("star")(Graphs.star(5).typeDegree("src"))
    run("clusters")(Graphs.twoBlobs(4).powerIterationClustering(2, 3, None).count())
    run("SVD++")(Graphs.ALSSyntheticData().svdPlusPlus.maxIter(1).run().count())
    val ising = Graphs.gridIsingModel(spark, 3)
    val model = GraphFrame(ising.vertices.withColumn("a", (col("i") - col("j")) / 2), ising.edges.withColumn("b", lit(0.3)))
    run("beliefs by GraphX")(BeliefPropagation.runBPwithGraphX(model, 2).vertices)
    run("beliefs by messages")(BeliefPropagation.runBPwithGraphFrames(model, 2).vertices)
    spark.stop()
  }
}
