"""Python implementations of the JVM's objects that programs reach through `_jvm`, `_jsc`, `_jdf` and `_jc`."""
