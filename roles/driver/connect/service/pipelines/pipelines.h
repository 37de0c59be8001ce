/* Private to the directory. Both need r->planner, whose arena is the pipeline's, as is that of the message. */
#ifndef SC_SERVICE_PIPELINES_H
#define SC_SERVICE_PIPELINES_H

#include "roles/common/proto/connect/pipelines.pb-c.h"
#include "roles/driver/connect/service/service.h"
#include "roles/driver/pipelines/pipeline.h"

/* *ret is its name, in r->mem. */
struct sc_error *sc_pipelines_define_output(struct sc_request *r, struct sc_pipeline *pipeline,
                                            const Connect__PipelineCommand__DefineOutput *m, struct sc_name_parts *ret);
struct sc_error *sc_pipelines_define_flow(struct sc_request *r, struct sc_pipeline *pipeline,
                                          const Connect__PipelineCommand__DefineFlow *m, struct sc_name_parts *ret);

#endif
