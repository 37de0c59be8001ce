"""pyspark.ml and pyspark.mllib. Each part runs right after the import of its package."""

from __future__ import annotations

import inspect
from typing import Any

from sparkc_shared import versions
from sparkc_shared.patching import feature, replace

from .tools import decorate, replace_everywhere


def _keywords(cls: Any, dropping: Any) -> None:
    """`dropping` is the code of the methods that drop them."""
    from sparkc.ml import parity

    for name, member in list(vars(cls).items()):
        if inspect.isfunction(member) and member.__code__ is dropping:
            decorate(cls, name, parity.with_keywords)
    for subclass in cls.__subclasses__():
        _keywords(subclass, dropping)


def _connect_client() -> None:
    from pyspark.ml import feature as transformers
    from pyspark.ml import util
    from pyspark.ml.param import Params
    from pyspark.ml.wrapper import JavaParams, JavaWrapper

    from sparkc.ml import parity

    with feature("the keyword arguments of models"):
        _keywords(JavaWrapper, util.try_remote_attribute_relation(install).__code__)
    with feature("pipelines that are saved as classic PySpark saves them"):
        decorate(util.DefaultParamsWriter, "_get_metadata_to_save", parity.with_jvm_names)
        replace(util.MLWriter, "_handleOverwrite", parity.handle_overwrite)
        replace(util.MLWriter, "format", parity.set_format, or_add=True)
    with feature("clear() of estimators, and the refusal of HashingTF.indexOf"):
        replace(transformers.HashingTF, "indexOf", parity.index_of)
        replace(JavaParams, "clear", Params.clear)  # over Connect it does nothing


def _stand_ins() -> None:
    """For 3.5, whose classes only call the JVM."""
    from pyspark.ml import classification, common, pipeline, tuning, util

    from sparkc.jvm.classes import FINDERS
    from sparkc.ml import parity
    from sparkc.ml.pyspark35 import compounds

    def classes() -> Any:
        """They import the Connect client, which is to load while the server starts."""
        from sparkc.ml.pyspark35 import classes

        return classes

    FINDERS["org.apache.spark.ml."] = lambda name: classes().find(name)
    replace_everywhere(("pyspark.ml.",), "_py2java", common._py2java, lambda *args: classes().to_java(*args))
    replace_everywhere(("pyspark.ml.",), "_java2py", common._java2py, lambda *args: classes().to_python(*args))
    decorate(util.DefaultParamsWriter, "_get_metadata_to_save", parity.with_jvm_names)
    decorate(util.DefaultParamsReader, "_parseMetaData", compounds.as_pythons_metadata)
    replace(pipeline.PipelineSharedReadWrite, "checkStagesForJava", staticmethod(lambda stages: False))
    replace(tuning._ValidatorSharedReadWrite, "is_java_convertible", staticmethod(lambda instance: False))
    replace(classification.OneVsRest, "write", lambda self: classification.OneVsRestWriter(self))
    replace(classification.OneVsRestModel, "write", lambda self: classification.OneVsRestModelWriter(self))
    replace(classification.OneVsRestModel, "__init__", compounds.initialize_one_vs_rest_model)


def install() -> None:
    _stand_ins() if versions.IS_SPARK_3 else _connect_client()


def install_mllib() -> None:
    if versions.IS_CLIENT_ONLY:  # it can import only the vectors
        return
    with feature("pyspark.mllib"):
        from pyspark.mllib import common, evaluation

        from sparkc.mllib import binding

        replace_everywhere(("pyspark.mllib.",), "callMLlibFunc", common.callMLlibFunc, binding.call_function)
        replace(common.JavaModelWrapper, "call", lambda self, name, *a: getattr(self._java_model, name)(*a))
        replace(common.JavaModelWrapper, "__del__", lambda self: None)  # it would tell the gateway
        for implementation in binding.METRICS:
            cls = getattr(evaluation, implementation.__name__)
            replace(cls, "__init__", binding.constructor(cls.__init__, implementation))
