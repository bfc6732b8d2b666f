/* SPDX-License-Identifier: Apache-2.0 */
/* Makes a bundle for tests of its report. */
#include "config.h"

#include "tests/browser/soak.h"
#include "tests/lib/sample-bundle.h"

int
main(int argc, char **argv)
{
    struct error err = {0};
    CLEANUP_FREE char *dir = NULL;

    if (argc == 4 && strcmp(argv[2], "soak") == 0)
        dir = soak_bundle(argv[1], (unsigned)strtoul(argv[3], NULL, 10), &err);
    else if (argc >= 3)
        dir =
            sample_bundle(argv[1], strtoull(argv[2], NULL, 10), argc > 3, &err);
    else
        error_set(&err, ERROR_CONFIG,
                  "RUNS ATTEMPTS [violation], or RUNS soak MINUTES");
    if (dir == NULL) {
        fprintf(stderr, "make-sample: %s\n", err.text);
        return 1;
    }
    puts(dir);
    return 0;
}
