/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal check' as a program of its own: it judges, and drives nothing. */
#include "config.h"

#include "analyzer/analyzer.h"

int
main(int argc, char **argv)
{
    return analyzer_cli(argc, argv);
}
