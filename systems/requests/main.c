/* SPDX-License-Identifier: Apache-2.0 */
/* ordeal-requests PROTOCOL: the client in the script of a saved state. */
#include "config.h"

#include <stdio.h>
#include <sysexits.h>

#include "systems/requests/engine.h"

int
main(int argc, char **argv)
{
    const struct transport_ops *transport =
        argc == 2 ? transport_find(argv[1]) : NULL;

    if (transport != NULL)
        return engine_serve(transport);
    fputs("usage: ordeal-requests PROTOCOL\n", stderr);
    return EX_USAGE;
}
