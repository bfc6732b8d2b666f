/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inside of a namespace port: what the program does that the driver started
 * there (namespace-port.h), once it is in a network namespace of its own.
 *
 *   inside_begin -> inside_connect -> inside_serve, again and again
 *
 * A step that fails is named to the driver and ends the program.
 *
 * Threads: none.
 */
#ifndef ORDEAL_FABRIC_NAMESPACE_INSIDE_H
#define ORDEAL_FABRIC_NAMESPACE_INSIDE_H

#include "devices/fabric/namespace-wire.h"

/* Takes the driver's setup.  Ends the program when no driver started it. */
void inside_begin(struct namespace_wire_setup *ret);

/* Does nothing when 'code' is 0; else it is the errno of 'step'. */
void inside_need(int code, const char *step);

/* Replaces the contents of an existing file.  0 or an errno. */
int inside_write(const char *path, const char *text);

/* Makes the cable with its addresses and neighbours, and hands the switch's end
 * to the driver, which takes that as the sign that all is ready. */
void inside_connect(const struct namespace_wire_setup *s);

/* Hands a socket of this namespace to the driver.  For programs that joined a
 * namespace whose cable there is already. */
void inside_ready(void);

/* Answers one request; waits for it.  False: the driver is gone. */
bool inside_serve(void);

#endif
