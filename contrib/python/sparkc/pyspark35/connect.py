"""Importing this module patches the Connect client of PySpark 3.5."""

from . import dataframe, plans, session, streaming

for _part in plans, dataframe, session, streaming:
    _part.patch()
