/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a completion that say how its client got the result. They are
 * not part of that result. */
#ifndef ORDEAL_BASE_PROGRAM_EXCHANGE_H
#define ORDEAL_BASE_PROGRAM_EXCHANGE_H

/* Text for people: what was sent, and perhaps the responses, one a line. */
#define EXCHANGE_TEXT "request"
#define EXCHANGE_RESPONSE "\n-> " /* begins a response in that text */
/* JSON text: the results of "setup" (systems/program/session.h). */
#define EXCHANGE_CAPTURES "setup_captures"

#endif
