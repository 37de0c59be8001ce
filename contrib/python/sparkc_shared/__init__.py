"""What both the program's process (sparkc) and the workers (sparkc_worker) use. It imports neither."""
