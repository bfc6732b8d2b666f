/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal check' as a program of its own: it judges, and drives nothing. */
#include "config.h"

#include "analyzer/analyzer.h"
#include "base/text/terminal.h"

int
main(int argc, char **argv)
{
    terminal_filter(true);
    return analyzer_cli(argc, argv);
}
