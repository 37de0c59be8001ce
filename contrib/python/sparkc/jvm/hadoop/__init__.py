"""Hadoop's Configuration and FileSystem, over local files and the engine's stores."""
