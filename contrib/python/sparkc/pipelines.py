"""`sparkc pipelines`: PySpark's own command line, whose errors are printed without its own traceback."""

from __future__ import annotations

import sys
import traceback
from pathlib import Path


def _report(error: Exception) -> None:
    """Only the frames of the pipeline's own files help its author."""
    import pyspark

    libraries = (str(Path(pyspark.__file__).parent), str(Path(__file__).parent), "<frozen ")
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if not frame.filename.startswith(libraries)]
    sys.stderr.writelines(traceback.format_list(frames))
    print(f"sparkc: {error}", file=sys.stderr)


def main() -> int:
    from pyspark.errors import PySparkException
    from sparkc_shared.versions import RELEASE

    if RELEASE < (4, 1):
        print("sparkc: Pipelines require PySpark 4.1 or later. Install pyspark[connect] again.", file=sys.stderr)
        return 1
    try:
        import yaml  # type: ignore[import-untyped]
    except ModuleNotFoundError:
        print(f"sparkc: Pipelines require PyYAML. Run: {sys.executable} -m pip install pyyaml", file=sys.stderr)
        return 1
    from pyspark.pipelines import cli

    sys.argv[0] = "sparkc pipelines"
    try:
        cli.main()
    except (PySparkException, FileExistsError, yaml.YAMLError) as error:
        _report(error)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
