/* For fuzzing servers: statements are analyzed and optimized, but neither run nor given any files. */
#ifndef SC_TESTS_NO_ENGINE_H
#define SC_TESTS_NO_ENGINE_H

#include "roles/common/storage/storage.h"
#include "roles/driver/app/runner.h"

struct sc_runner no_runner(void);
struct sc_storage no_storage(void);

#endif
