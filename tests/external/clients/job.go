// The job of check_clients.py for spark-connect-go. Arguments: the server's URL and an output directory.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"regexp"

	"github.com/apache/spark-connect-go/spark/sql"
	"github.com/apache/spark-connect-go/spark/sql/functions"
	"github.com/apache/spark-connect-go/spark/sql/types"
	"github.com/apache/spark-connect-go/spark/sql/utils"
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func main() {
	ctx, directory := context.Background(), os.Args[2]
	spark := must(sql.NewSessionBuilder().Remote(os.Args[1]).Build(ctx))
	check(spark.Config().Set(ctx, "spark.sql.shuffle.partitions", "4"))
	schema := types.StructOf(
		types.NewStructField("region_id", types.INTEGER), types.NewStructField("region", types.STRING))
	regions := must(spark.CreateDataFrame(ctx, [][]any{{0, "east"}, {1, "north"}, {2, "west"}}, schema))
	check(regions.CreateTempView(ctx, "regions", true, false))
	orders := must(spark.Sql(ctx, "SELECT id % 3 AS order_region, id AS amount FROM range(100000)"))
	check(orders.Writer().Mode("overwrite").Format("parquet").Save(ctx, directory))

	stored := must(spark.Read().Format("parquet").Load(directory))
	large := must(stored.FilterByString(ctx, "amount >= 10"))
	on := functions.Col("order_region").Eq(functions.Col("region_id"))
	joined := must(large.Join(ctx, must(spark.Sql(ctx, "SELECT * FROM regions")), on, utils.JoinTypeInner))
	total := functions.Sum(functions.Col("amount")).Alias("total")
	totals := must(must(joined.GroupBy(functions.Col("region")).Agg(ctx, total)).Sort(ctx, functions.Col("region").Asc()))
	for _, row := range must(totals.Collect(ctx)) {
		fmt.Println(row.At(0), row.At(1))
	}
	fmt.Println("rows", len(must(stored.Collect(ctx))))
	check(totals.Show(ctx, 20, true))
	_, err := must(totals.SelectExpr(ctx, "missing")).Collect(ctx)
	fmt.Println("error", regexp.MustCompile(`UNRESOLVED[A-Z_.]+`).FindString(fmt.Sprint(err)))
	check(spark.Stop())
}
