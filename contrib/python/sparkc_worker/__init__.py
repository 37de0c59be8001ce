"""The Python side of an executor (roles/executor/python). The binary carries these files and starts them from memory."""
