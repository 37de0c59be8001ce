/* The main of the sparkc program, which is linked with the objects of libsparkc. */
#include "cmd/api/installation.h"
#include "sparkc.h"

const char sc_program_marker = 0;

int main(int argc, char **argv) { return sparkc_main(argc, argv); }
