/* Scans and writes of databases: what roles/driver/tables/jdbc plans and roles/executor/jdbc runs.
 *
 * The payload of a split is the end of its query: its condition and the limit. The output of a write is one row, in
 * which only SC_WRITTEN_ROWS counts. Addresses, queries and inserts are encoded by net/database/encoding.h. */
#ifndef SC_PLAN_JDBC_H
#define SC_PLAN_JDBC_H

#include "roles/common/plan/scan.h"

#define SC_JDBC_FORMAT "jdbc"
#define SC_JDBC_PREDICATE \
    "sparkc.predicate." /* and a number: the options that carry DataFrameReader.jdbc's predicates */

/* Options of the plan's nodes. The first has the address, the timeout in milliseconds as a varint, then as strings
 * the time zone of timestamps that have none, and the statement that begins a session, which may be empty. */
#define SC_JDBC_CONNECTION "secretConnection"
/* What the queries of a scan's splits begin with. Its columns are the scan's. */
#define SC_JDBC_QUERY "secretQuery"
/* The insert, then a byte: 0 for no transaction, else 1 + its enum sc_db_isolation. The tasks of a write with this
 * option commit on their own, so the scheduler repeats none that may have. */
#define SC_JDBC_INSERT "secretInsert"

#endif
