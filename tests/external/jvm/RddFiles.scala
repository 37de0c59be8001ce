import java.nio.file.{Files, Paths}

import org.apache.hadoop.fs.Path
import org.apache.hadoop.io.compress.GzipCodec
import org.apache.hadoop.io.{IntWritable, Text}
import org.apache.hadoop.mapreduce.lib.input.KeyValueTextInputFormat
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat
import org.apache.spark.{SparkContext, SparkFiles}

import scala.util.Try

/** The files of RDDs, below the directory or URL that is the first argument. */
object RddFiles {
  import Cases._

  def main(args: Array[String]): Unit = {
    val sc = new SparkContext()
    sc.setLogLevel("OFF")
    val root = args(0) + "/files"
    val files = new Path(root).getFileSystem(sc.hadoopConfiguration)
    def names(name: String) = files.listStatus(new Path(s"$root/$name")).map(_.getPath.getName).sorted
    val words = sc.parallelize(Seq("é", "", "two words", "x" * 300000), 3)
    words.saveAsTextFile(s"$root/text")
    words.saveAsTextFile(s"$root/gzip", classOf[GzipCodec])
    show("text")((names("text"), names("gzip"), sc.textFile(s"$root/text", 7).map(_.length).collect().sorted, sc.textFile(s"$root/g*/part-0000[02].gz").count()))
    show("whole")((sc.wholeTextFiles(s"$root/text").map(f => (f._1.takeRight(10), f._2.length)).collect().sorted, sc.binaryFiles(s"$root/text").map(_._2.toArray().length).sum()))
    words.map(word => Point(word.length, 1)).saveAsObjectFile(s"$root/objects")
    words.map(word => (word.take(3), word.length)).saveAsSequenceFile(s"$root/sequence", Some(classOf[GzipCodec]))
    show("binary")((sc.objectFile[Point](s"$root/objects").collect().map(_.x).sorted, names("sequence"), sc.sequenceFile[String, Int](s"$root/sequence").collect().sorted))
    words.map(word => (new Text(word.take(3)), new IntWritable(1))).saveAsNewAPIHadoopFile[TextOutputFormat[Text, IntWritable]](s"$root/new")
    show("new API")((names("new"), sc.newAPIHadoopFile[Text, Text, KeyValueTextInputFormat](s"$root/new").map(_._1.toString).collect().sorted))
    fails("exists", "FileAlreadyExistsException", "already exists")(words.saveAsTextFile(s"$root/text"))
    fails("missing", "InvalidInputException", "does not exist")(sc.textFile(s"$root/nothing").count())
    show("failed")((Try(words.map(1 / _.length).saveAsTextFile(s"$root/failed")).isFailure, Try(names("failed")).getOrElse(Array())))
    val local = org.apache.hadoop.fs.FileSystem.getLocal(sc.hadoopConfiguration)
    val modes = Seq("1750", "0604").map { mode =>
      val path = new Path(Files.createTempDirectory(Paths.get("."), "mode").toUri)
      local.setPermission(path, new org.apache.hadoop.fs.permission.FsPermission(mode))
      val status = local.getFileStatus(path)
      (status.getPermission.toString, status.getOwner, status.getGroup, status.isDirectory)
    }
    show("local status")(modes)
    sc.setCheckpointDir(s"$root/checkpoints")
    val lengths = words.map(_.length)
    lengths.checkpoint()
    show("checkpoint")((lengths.count(), lengths.isCheckpointed, lengths.collect()))
    sc.addFile(s"$root/text/part-00000")
    show("added")(words.map(_ => Files.readString(Paths.get(SparkFiles.get("part-00000"))).trim).first())
    show("removed")((files.rename(new Path(s"$root/new"), new Path(s"$root/old")), files.delete(new Path(s"$root/gzip"), true), names("").filter(_ != "failed")))
  }
}
