"""The Python side of an executor (roles/executor/python). The binary carries it and runs it from memory."""
