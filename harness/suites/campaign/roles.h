/* SPDX-License-Identifier: Apache-2.0 */
/* The roles of a subject that the faults of a gate or a hunt must reach. */
#ifndef ORDEAL_HARNESS_SUITES_GATE_ROLES_H
#define ORDEAL_HARNESS_SUITES_GATE_ROLES_H

#include "harness/run/subject/subject.h"
#include "harness/suites/ledger/gaps.h"

struct gap_roles subject_roles(const struct subject *s);

#endif
