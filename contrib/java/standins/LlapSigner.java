package org.apache.hadoop.hive.llap.security;

/** Hive's FunctionRegistry, which its functions use, refers to it. Spark's jars lack it. */
public interface LlapSigner {
  interface Signable {}
}
