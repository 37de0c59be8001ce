// Writes the samples parquet-go-types-*.parquet: the same rows in the encodings, codecs and page versions that parquet-go has.
// go run . FOLDER
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
)

type point struct {
	X int32    `parquet:"x"`
	Y *float64 `parquet:"y,optional"`
	Z []string `parquet:"z,list"`
}

type row struct {
	Bool   bool              `parquet:"bool"`
	I32    int32             `parquet:"i32,delta"`
	I64    int64             `parquet:"i64,delta"`
	U32    uint32            `parquet:"u32"`
	U64    uint64            `parquet:"u64"`
	F32    float32           `parquet:"f32,split"`
	F64    float64           `parquet:"f64,split"`
	Maybe  *int64            `parquet:"maybe,optional"`
	Str    string            `parquet:"str,delta"`
	Word   string            `parquet:"word,dict"`
	Enum   string            `parquet:"enum,enum,dict"`
	JSON   string            `parquet:"json,json"`
	Bytes  []byte            `parquet:"bytes,delta"`
	D9     int32             `parquet:"d9,decimal(2:9)"`
	D18    int64             `parquet:"d18,decimal(3:18)"`
	Day    int32             `parquet:"day,date"`
	Milli  time.Time         `parquet:"milli,timestamp(millisecond)"`
	Micro  time.Time         `parquet:"micro,timestamp(microsecond)"`
	List   []int64           `parquet:"list,list"`
	Bare   []int32           `parquet:"bare"`
	Map    map[string]int32  `parquet:"map"`
	Struct point             `parquet:"struct"`
	Points []point           `parquet:"points,list"`
}

func rows() []row {
	words := []string{"one", "a word of more than twelve bytes", "é", ""}
	out := make([]row, 100)
	for i := range out {
		n := int64(i)
		r := &out[i]
		*r = row{Bool: i%3 == 0, I32: int32(i*i*99991 - 500000000), I64: n*n*n*123456789 - 7, U32: uint32(4294967295 - i), U64: uint64(n) << 40,
			F32: float32(i) / 3, F64: float64(i) / 7, Str: fmt.Sprintf("a shared beginning, %d", i), Word: words[i%4], Enum: words[i%2],
			JSON: fmt.Sprintf(`{"n":%d}`, i), Bytes: []byte(fmt.Sprintf("b%d", i%10)), D9: int32(i*12345 - 500000), D18: -n * 99999999999, Day: int32(i*371 - 9000),
			Milli: time.UnixMilli(n*86400123 - 4000000000).UTC(), Micro: time.UnixMicro(n*86400123456 + 7).UTC()}
		if i%4 != 1 {
			r.Maybe = &n
		}
		for k := 0; k < i%4; k++ {
			r.List = append(r.List, n+int64(k))
			r.Bare = append(r.Bare, int32(k-i))
			y := float64(k) / 2
			p := point{X: int32(k), Z: words[:k]}
			if k != 1 {
				p.Y = &y
			}
			r.Points = append(r.Points, p)
			r.Struct = p
		}
		if i%5 != 0 {
			r.Map = map[string]int32{fmt.Sprintf("k%d", i): int32(i)}
		}
	}
	return out
}

func write(path string, options ...parquet.WriterOption) {
	f, err := os.Create(path)
	if err != nil {
		panic(err)
	}
	w := parquet.NewGenericWriter[row](f, options...)
	all := rows()
	for at := 0; at < len(all); at += 40 { // a row group each
		if _, err = w.Write(all[at:min(at+40, len(all))]); err != nil {
			panic(err)
		}
		if err = w.Flush(); err != nil {
			panic(err)
		}
	}
	if err = w.Close(); err != nil {
		panic(err)
	}
	if err = f.Close(); err != nil {
		panic(err)
	}
}

func main() {
	for _, v := range []struct {
		name    string
		version int
		codec   compress.Codec
	}{{"v1-snappy", 1, &parquet.Snappy}, {"v2-zstd", 2, &parquet.Zstd}, {"v2-brotli", 2, &parquet.Brotli}, {"v1-gzip", 1, &parquet.Gzip}, {"v2-lz4", 2, &parquet.Lz4Raw}} {
		write(filepath.Join(os.Args[1], "parquet-go-types-"+v.name+".parquet"), parquet.DataPageVersion(v.version), parquet.Compression(v.codec),
			parquet.PageBufferSize(400), parquet.DataPageStatistics(true), parquet.BloomFilters(parquet.SplitBlockFilter(10, "i64"), parquet.SplitBlockFilter(10, "str")))
	}
}
