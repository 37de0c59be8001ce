"""Functions of groups with state: applyInPandasWithState and transformWithState."""
