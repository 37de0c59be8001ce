/* The byte before each frame of a SASL negotiation in Thrift. */
#ifndef SC_THRIFT_SASL_STATUS_H
#define SC_THRIFT_SASL_STATUS_H

enum sasl_status { SASL_START = 1, SASL_OK, SASL_BAD, SASL_ERROR, SASL_COMPLETE };

#endif
